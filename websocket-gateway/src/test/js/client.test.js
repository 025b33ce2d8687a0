// SPDX-License-Identifier: Apache-2.0
// The browser's client on Node's test runner, with a socket that the test speaks through: node --test websocket-gateway/src/test/js

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../main/web/client.js';
import { deferred, push, serverThat, settled, until } from './mock-server.js';

test('a subscription that the server refuses fails', async () => {
  const { client } = serverThat((frame) => frame.type === 'sub' && { type: 'err', id: frame.id, code: 'bad-frame', retriable: false, text: 'bad "from"' });
  await assert.rejects(client.subscribe('t', { from: 'yesterday' }).next(), { code: 'bad-frame', message: 'bad "from"' });
  client.close();
});

test('a record that the server refuses fails', async () => {
  const { client } = serverThat((frame) => frame.type === 'pub' && { type: 'err', seq: frame.seq, code: 'bad-frame', retriable: false, text: 'bad partition' });
  await assert.rejects(client.publish('t', 'x', { partition: -1 }), { code: 'bad-frame' });
  client.close();
});

test('a record that a node has got without a session is not sent again', async (t) => {
  let copies = 0;
  const { client, sockets } = serverThat(
    (frame) => frame.type === 'pub' && ++copies > 1 && { type: 'pubbed', seq: frame.seq, partition: 0, offset: 1 },
    () => (sockets.length === 1 ? { resumed: undefined } : {}), // the first node has reached its limit of sessions
  );
  t.after(() => client.close());
  const published = client.publish('t', 'x');
  await until(() => copies === 1);
  sockets[0].close(1006);
  await assert.rejects(published, { code: 'unknown' });
  assert.equal(copies, 1);
  await client.publish('t', 'y');
});

test('a mistyped option is named', async () => {
  const { client } = serverThat(() => null);
  await assert.rejects(client.subscribe('t', { fromm: 'earliest' }).next(), /"fromm".*from/);
  await assert.rejects(client.publish('t', 'x', { keyy: 'a' }), /"keyy".*key/);
  assert.throws(() => client.share('t', { group: 'g', windows: {} }), /"windows".*window/);
  assert.throws(() => connect('ws://test', { WebSocket: class {}, tokn: 'x' }), /"tokn".*token/);
  client.close();
});

test('a mistyped option of presence, and data that has no JSON, are named', async () => {
  const { client } = serverThat(() => null, () => ({ features: ['presence'] }));
  await assert.rejects(client.presence('t', { keyy: 'a' }).next(), /"keyy".*key/);
  for (const data of ['Mira', null, [1], new Map(), () => 1]) {
    await assert.rejects(client.presence('t', { data }).next(), { code: 'invalid-record' }, String(data));
    await assert.rejects(client.subscribe('t', { presence: { data } }).next(), { code: 'invalid-record' }, String(data));
  }
  await assert.rejects(client.subscribe('t', { from: { offset: 5n } }).next(), /no JSON.*BigInt/);
  client.close();
});

test('a value that is not JSON throws only when a program asks for its json', async () => {
  const values = ['{"total":12}', 'hello', null, { base64: '/w==' }];
  const records = values.map((value, offset) => ({ offset, timestamp: 1, key: 'a', value }));
  const { client } = serverThat((frame) => frame.type === 'sub' && { type: 'data', id: frame.id, partition: 3, token: 't', bytes: 4, records });
  const orders = client.subscribe('orders');
  const { value: first } = await orders.next();
  assert.equal(first.json.total, 12);
  assert.equal(first.json, first.json);
  assert.deepEqual({ ...first }, { offset: 0, timestamp: 1, key: 'a', value: '{"total":12}', headers: [], partition: 3, json: { total: 12 } });
  assert.throws(() => (first.json = 1), TypeError);
  const { value: text } = await orders.next();
  assert.throws(() => text.json, { code: 'invalid-record', message: /record 1 in partition 3 is not JSON/ });
  assert.equal((await orders.next()).value.json, null);
  const { value: binary } = await orders.next();
  assert.throws(() => binary.json, /not JSON/);
  client.close();
});

test('the record that creates a durable stream has no json, and reading it does not throw', async () => {
  const records = [{ offset: 0, timestamp: 1, key: 'a', value: '', headers: [['tailrace.stream', '']] }, { offset: 1, timestamp: 1, key: 'a', value: '' }];
  const { client } = serverThat((frame) => frame.type === 'sub' && { type: 'data', id: frame.id, partition: 0, token: 't', bytes: 2, records });
  const orders = client.subscribe('orders');
  assert.equal((await orders.next()).value.json, undefined);
  const { value: empty } = await orders.next();
  assert.throws(() => empty.json, /not JSON/);
  client.close();
});

test('the last records are asked for once; after a break the client goes on where it was', async (t) => {
  t.mock.method(Math, 'random', () => 0);
  const froms = [];
  const { client, sockets } = serverThat((frame) => {
    if (frame.type !== 'sub') return null;
    froms.push(frame.from);
    return { type: 'data', id: frame.id, partition: 0, token: `t${froms.length}`, bytes: 1, records: [{ offset: froms.length, value: 'x' }] };
  });
  const records = client.subscribe('t', { from: { last: 50 } });
  await records.next();
  sockets[0].close(1006);
  await records.next();
  assert.deepEqual(froms, [{ last: 50 }, { tokens: ['t1'] }]);
  client.close();
});

test('presence is a list that follows who joins and leaves, also over a break', async (t) => {
  t.mock.method(Math, 'random', () => 0);
  const member = (id) => ({ member: id, user: id, name: '', data: {}, since: 1 });
  const asked = [];
  const lists = [['ann', 'bob'], ['bob', 'cem']];
  const { client, sockets } = serverThat((frame) => {
    asked.push(frame);
    if (frame.type === 'sub') return { type: 'subbed', id: frame.id, positions: {}, member: 'ann' };
    return frame.type === 'watch' && { type: 'present', id: frame.id, members: lists.shift().map(member), more: 0 };
  }, () => ({ features: ['presence'] }));
  const events = [];
  const room = client.presence('chat', { key: 'room7', data: { colour: 'red' }, onEvent: ({ type, member: who }) => events.push(who ? `${who.member} ${type}` : type) });
  const names = async () => (await room.next()).value.map((it) => it.member).join();
  assert.equal(await names(), 'ann,bob');
  assert.equal(room.member, 'ann');
  const { id } = asked.find((it) => it.type === 'watch');
  const own = asked.find((it) => it.type === 'sub');
  assert.deepEqual([own.filter.key, own.presence, own.credit], ['room7', { data: { colour: 'red' } }, { records: 0, bytes: 0 }]);
  const say = (frame) => sockets[0].onmessage({ data: JSON.stringify({ id, ...frame }) });
  say({ type: 'joined', member: member('dan') });
  say({ type: 'left', member: 'dan' });
  say({ type: 'joined', member: member('eve'), more: 2 });
  assert.equal(await names(), 'ann,bob,eve');
  assert.equal(room.more, 2);
  sockets[0].close(1006);
  assert.equal(await names(), 'bob,cem');
  assert.deepEqual(events.slice(2), ['dan joined', 'dan left', 'eve joined', 'reconnecting', 'ann left', 'eve left', 'cem joined']);
  await room.return();
  assert.deepEqual(asked.slice(-2).map((it) => it.type).toSorted(), ['unsub', 'unwatch']);
  client.close();
});

test('a page that is left gives back what it holds, and connects again when it is shown again', async () => {
  const calls = {};
  globalThis.addEventListener = (type, call) => (calls[type] = call);
  const { client, sockets } = serverThat((frame) => frame.type === 'sub' && { type: 'subbed', id: frame.id, positions: {} });
  delete globalThis.addEventListener;
  const next = client.subscribe('t').next();
  await settled();
  const closed = deferred();
  sockets[0].close = closed.resolve;
  calls.pagehide();
  assert.equal(await closed.promise, 1000);
  calls.pageshow();
  assert.equal(sockets.length, 2);
  client.close();
  await next;
});

test('what has no JSON is not written as null or {}', async () => {
  const written = [];
  const { client } = serverThat((frame) => {
    written.push(frame.value);
    return { type: 'pubbed', seq: frame.seq, partition: 0, offset: 1 };
  });
  const empty = [() => 5, Symbol('s'), NaN, new Date(NaN), new Map([[1, 2]]), new Set([1]), Promise.resolve(1), new Error('x'), 5n, 'half \ud83d', { a: [NaN] }, { a: new Map([[1, 2]]) }];
  for (const value of empty) {
    await assert.rejects(client.publish('t', value), { name: 'TailraceError', code: 'invalid-record' }, String(value));
  }
  await assert.rejects(client.publish('t', 'x', { key: () => 'a' }), { code: 'invalid-record' });
  class Ping {}
  for (const value of [0, false, {}, [], new Ping(), { a: undefined }, 'whole \ud83d\ude00']) await client.publish('t', value);
  assert.deepEqual(written, ['0', 'false', '{}', '[]', '{}', '{}', 'whole \ud83d\ude00']);
  client.close();
});

test('a client that is closed reads nothing, and says so', async () => {
  const { client } = serverThat(() => null);
  client.close();
  await assert.rejects(client.subscribe('t').next(), { code: 'closed' });
  await assert.rejects(client.share('t', { group: 'g' }).next(), { code: 'closed' });
});

test('a hidden page stays connected, though its timers run once a minute', async (t) => {
  let now = 0;
  let answers = true;
  let minute;
  const pinged = [];
  t.mock.method(performance, 'now', () => now);
  t.mock.method(Math, 'random', () => 0);
  t.mock.method(globalThis, 'setInterval', (run) => (minute = run));
  const { client, sockets } = serverThat((frame) => {
    if (frame.type === 'ping') pinged.push(now);
    return frame.type === 'ping' && answers && { type: 'pong' };
  });
  const opened = deferred();
  const idle = client.subscribe('t', { onEvent: (event) => opened.resolve(event) });
  const next = idle.next();
  await settled();
  for (let i = 0; i < 5; i++) {
    now += 60_000;
    minute();
    await settled();
  }
  assert.deepEqual([pinged.length, sockets.length], [5, 1]);

  answers = false; // a dead link
  for (let i = 0; i < 2; i++) {
    now += 60_000;
    minute();
  }
  assert.deepEqual(await opened.promise, { type: 'reconnecting' });
  client.close();
  await next;
});

test('when a node dies the client goes on at another, named by the program or by the node', async (t) => {
  t.mock.method(Math, 'random', () => 0);
  const dead = new Set();
  const hellos = [];
  const answer = (frame, socket) => {
    if (dead.has(socket.url)) return null;
    if (frame.type === 'sub') return { type: 'data', id: frame.id, partition: 0, token: btoa(`after ${socket.url}`), bytes: 1, records: [{ offset: hellos.length, value: socket.url }] };
    return frame.type === 'pub' && { type: 'pubbed', seq: frame.seq, partition: 0, offset: 1, receipt: 'r' };
  };
  const welcome = (hello, socket) => {
    if (dead.has(socket.url)) return void socket.close(1006);
    hellos.push(socket.url);
    return { nodes: ['ws://c', 'wss://other-scheme'] };
  };
  const { client, sockets } = serverThat(answer, welcome, {}, ['ws://a', 'http://b']);
  const records = client.subscribe('t');
  const seen = [(await records.next()).value.value];
  while (seen.length < 3) {
    dead.add(seen.at(-1));
    sockets.at(-1).close(1006);
    await client.publish('t', 'x');
    seen.push((await records.next()).value.value);
  }
  assert.deepEqual(seen.toSorted(), ['ws://a', 'ws://b', 'ws://c']);
  await records.return();
  client.close();
});

test('no value is no tombstone', async () => {
  const { client } = serverThat((frame) => frame.type === 'pub' && { type: 'pubbed', seq: frame.seq, partition: 0, offset: 1 });
  await assert.rejects(client.publish('t', undefined), { code: 'invalid-record' });
  await assert.rejects(client.publish('t', new Blob(['x'])), { code: 'invalid-record' });
  assert.deepEqual(await client.publish('t', null), { partition: 0, offset: 1 });
  client.close();
});

test('a page that is not admitted is told once, and does not come back', async () => {
  const { client, sockets } = serverThat((frame, socket) => {
    socket.onmessage({ data: JSON.stringify({ type: 'err', code: 'not-authorized', retriable: false, text: 'name it in http.allowed.origins' }) });
    socket.close(4403);
  });
  await assert.rejects(client.subscribe('t').next(), /http\.allowed\.origins/);
  assert.equal(sockets.length, 1);
  client.close();
});

test('a record that cannot be written yet says why', async () => {
  const { client } = serverThat((frame, socket) => {
    if (frame.type !== 'pub') return null;
    socket.onmessage({ data: JSON.stringify({ type: 'waits', seq: frame.seq, partition: 2, text: 'no leader' }) });
    return { type: 'pubbed', seq: frame.seq, partition: 2, offset: 1 };
  });
  const told = [];
  await client.publish('t', 'x', { onWait: (why) => told.push(why) });
  assert.deepEqual(told, [{ partition: 2, text: 'no leader' }]);
  client.close();
});

test('a token is got for each connection, and renewed before it ends', async () => {
  const tokens = [];
  const renewed = deferred();
  const { client, sockets } = serverThat((frame) => frame.type === 'pub' && { type: 'pubbed', seq: frame.seq, partition: 0, offset: 1 }, (hello) => {
    tokens.push(hello.token);
    if (tokens.length === 2) renewed.resolve();
    return { expires: Date.now() + (tokens.length === 1 ? 100 : 3_600_000) };
  }, { token: async () => `token ${tokens.length + 1}` });
  await client.publish('t', 'x');
  await renewed.promise;
  assert.deepEqual(tokens, ['token 1', 'token 2']);
  assert.equal(sockets.length, 1);
  client.close();
});

test('a token that was good and has ended is replaced; one that never was ends the matter', async () => {
  let tokens = 0;
  const { client, sockets } = serverThat((frame, socket) => {
    if (frame.type !== 'pub') return null;
    if (sockets.length > 1) return { type: 'pubbed', seq: frame.seq, partition: 0, offset: 1 };
    socket.close(4401);
    return null;
  }, () => ({}), { token: () => `token ${++tokens}` });
  await client.publish('t', 'x');
  assert.equal(tokens, 2);
  client.close();

  const { client: stranger } = serverThat(() => null, (hello, socket) => {
    socket.onmessage({ data: JSON.stringify({ type: 'err', code: 'not-authorized', retriable: false, text: 'not one of this cluster' }) });
    socket.close(4401);
    return null;
  }, { token: () => 'x' });
  await assert.rejects(stranger.publish('t', 'x'), /not one of this cluster/);
  stranger.close();
});

test('what goes wrong in getting a token is told, but for a network that is away', async () => {
  let asked = 0;
  const { client } = serverThat(() => null, () => ({}), {
    token: () => {
      throw ++asked === 1 ? new TypeError('Failed to fetch') : new Error('logged out');
    },
  });
  await assert.rejects(client.subscribe('t').next(), /logged out/);
  assert.equal(asked, 2);
  client.close();
});

test('one header name can have two values', async () => {
  let written;
  const { client } = serverThat((frame) => {
    written = frame.headers;
    return { type: 'pubbed', seq: frame.seq, partition: 0, offset: 1 };
  });
  await client.publish('t', 'x', { headers: [['a', '1'], ['a', null]] });
  assert.deepEqual(written, [['a', '1'], ['a', null]]);
  await client.publish('t', 'x', { headers: { b: '2' } });
  assert.deepEqual(written, [['b', '2']]);
  client.close();
});

test('where there is no WebSocket, or no server is named, it says what to do', async () => {
  const client = connect('/rt/v1/socket', { WebSocket: null }); // as on a server that renders pages
  for (const call of [() => client.subscribe('t').next(), () => client.publish('t', 'x'), () => client.presence('t', { data: {} }).next()]) {
    await assert.rejects(call, /connect\(url, \{ WebSocket \}\)/);
  }
  assert.throws(() => connect(undefined, { WebSocket: class {} }), /name the server/);
});

test('a member of a share group answers for each record, and loses what it has with its connection', async () => {
  const answers = [];
  const records = [0, 1].map((offset) => ({ deliveries: 1, record: { offset, timestamp: 1, key: null, value: `v${offset}` } }));
  const { client, sockets } = serverThat((frame) => {
    if (frame.type === 'share') return { type: 'shared', id: frame.id, partition: 2, lockMs: 30_000, bytes: 4, records };
    if (frame.type !== 'answer') return null;
    answers.push([frame.partition, frame.offsets, frame.as]);
    return frame.as === 'renew' ? { type: 'err', seq: frame.seq, code: 'not-assigned', retriable: false, text: 'too late' } : { type: 'answered', id: frame.id, seq: frame.seq };
  });
  const mails = client.share('mails', { group: 'mailers' });
  const first = (await mails.next()).value;
  assert.deepEqual([first.value, first.partition, first.deliveries], ['v0', 2, 1]);
  await first.accept();
  const second = (await mails.next()).value;
  await assert.rejects(second.renew(), { code: 'not-assigned', message: 'too late' });
  assert.deepEqual(answers, [[2, [0], 'accept'], [2, [1], 'renew']]);
  sockets[0].close();
  await mails.next();
  await assert.rejects(second.accept(), { code: 'not-assigned' });
  await mails.return();
  client.close();
});

test('a member of a share group with a window of one locks the next record when it asks for it', async () => {
  const frames = [];
  const { client } = serverThat((frame) => {
    frames.push(frame.type);
    return frame.type === 'share' && { type: 'shared', id: frame.id, partition: 0, lockMs: 30_000, bytes: 4, records: [{ deliveries: 1, record: { offset: 0, timestamp: 1, key: null, value: '{"to":"ann"}' } }] };
  });
  const mails = client.share('mails', { group: 'mailers', window: { records: 1 } });
  assert.equal((await mails.next()).value.json.to, 'ann');
  assert.deepEqual(frames, ['share']);
  const next = mails.next();
  assert.deepEqual(frames, ['share', 'credit']);
  client.close();
  await next;
});

test('answers that wait for an earlier one share a frame, and an expired lock fails only its own answer', async () => {
  const records = [0, 1, 2, 3, 4].map((offset) => ({ deliveries: 1, record: { offset, timestamp: 1, key: null, value: '' } }));
  const sent = [];
  const { client, sockets } = serverThat((frame) => {
    if (frame.type === 'answer') sent.push(frame);
    return frame.type === 'share' && { type: 'shared', id: frame.id, partition: 0, lockMs: 30_000, bytes: 4, records };
  });
  const mails = client.share('mails', { group: 'mailers' });
  const results = [];
  for (let i = 0; i < 5; i++) results.push((await mails.next()).value.accept().then(() => 'stored', (failure) => failure.code));
  for (const { id, seq, offsets } of sent) {
    push(sockets[0], offsets.includes(3) ? { type: 'err', seq, code: 'not-assigned', retriable: false, text: 'too late' } : { type: 'answered', id, seq });
    await settled();
  }

  assert.deepEqual(await Promise.all(results), ['stored', 'stored', 'stored', 'not-assigned', 'stored']);
  assert.deepEqual(sent.map((it) => it.offsets), [[0], [1, 2, 3, 4], [1, 2], [3, 4], [3], [4]]);
  client.close();
});

test('a member of a share group sends its waiting answers before it leaves, and grants credit by halves of its window', async () => {
  const frames = [];
  const records = [0, 1, 2, 3].map((offset) => ({ deliveries: 1, record: { offset, timestamp: 1, key: null, value: '' } }));
  const { client } = serverThat((frame) => {
    frames.push(`${frame.type} ${frame.offsets ?? frame.records ?? ''}`.trim());
    return frame.type === 'share' && { type: 'shared', id: frame.id, partition: 0, lockMs: 30_000, bytes: 4, records };
  });
  for await (const mail of client.share('mails', { group: 'mailers', window: { records: 4 } })) {
    mail.accept();
    if (mail.offset === 3) break;
  }

  assert.deepEqual(frames, ['share', 'answer 0', 'credit 2', 'answer 1,2,3', 'unsub']);
  client.close();
});

test('a share group must be named', () => {
  const { client } = serverThat(() => null);
  assert.throws(() => client.share('mails'), /name the share group/);
  client.close();
});

test('a quiet subscription resumes where the server had read to', async () => {
  const resumed = deferred();
  const history = { partial: true, rest: [[0, 0, 1, -1]] };
  const { client, sockets } = serverThat((frame) => {
    if (frame.from?.tokens) resumed.resolve(frame.from.tokens);
    return frame.type === 'sub' && { type: 'subbed', id: frame.id, positions: { 0: { offset: 1, token: 'old' } }, history };
  });
  const subscription = client.subscribe('t', { filter: { key: 'mira' }, from: { last: 5 } });
  subscription.next();
  await settled();
  assert.deepEqual(subscription.history, history);
  sockets[0].onmessage({ data: JSON.stringify({ type: 'position', id: subscription.id, positions: { 0: { offset: 101, token: 'new' } } }) });
  sockets[0].close(1006);
  assert.deepEqual(await resumed.promise, ['new']);
  client.close();
});

test('a clock that is ahead does not renew the token early', async () => {
  let asked = 0;
  const { client } = serverThat(() => null, () => ({ expires: Date.now() - 1, expiresInMs: 3_600_000 }), { token: () => `token ${++asked}` });
  client.subscribe('t').next();
  for (let turn = 0; turn < 5; turn++) await settled();
  assert.equal(asked, 1);
  client.close();
});

test('the state follows the connection, and changes at once when the browser goes offline', async (t) => {
  t.mock.method(Math, 'random', () => 0);
  const calls = {};
  globalThis.addEventListener = (type, call) => (calls[type] = call);
  const { client } = serverThat(() => null);
  delete globalThis.addEventListener;
  const states = [client.state];
  const events = [];
  client.onState((state) => states.push(state));
  client.subscribe('t', { onEvent: ({ type }) => events.push(type) }).next();
  await until(() => client.state === 'connected');
  calls.offline();
  assert.deepEqual(events, ['reconnecting']);
  await until(() => client.state === 'connected');
  client.close();
  await settled();
  assert.deepEqual(states, ['idle', 'connecting', 'connected', 'reconnecting', 'connected', 'closed']);
});
