// SPDX-License-Identifier: Apache-2.0
// A client belongs to one user.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Login } from '../../main/web/client/login.js';
import { follow, followMembers } from '../../main/web/feed.js';
import { deferred, rowsFrame, scripted, settled, until } from './mock-server.js';

Math.random = () => 0; // no backoff

let issued = 0;
const jwt = (sub) => `e30.${Buffer.from(JSON.stringify({ iss: 'shop', sub, iat: issued++ })).toString('base64url')}.c2ln`;

/** Returns a page of the user "a" with a live table. */
async function loggedIn(t, tokenOf = jwt, welcome = () => ({})) {
  const it = { user: 'a', hellos: [] };
  const greet = (hello) => it.hellos.push(hello) && { features: ['presence', 'table'], ...welcome(hello) };
  Object.assign(it, scripted(t, greet, { token: () => tokenOf(it.user) }));
  follow(it.client, 'inbox', { mode: 'latest-per-key', from: 'earliest' }, (view) => (it.view = view));
  await it.opening(1);
  it.say(rowsFrame({ a: 1 }, { reset: true }));
  await until(() => it.view?.state === 'live');
  return it;
}

for (const [name, ...setup] of [['the token'], ['only the node', (user) => user, ({ token }) => ({ user: token })]]) {
  test(`a change of user that ${name} reveals fails pending writes and empties views`, async (t) => {
    const it = await loggedIn(t, ...setup);
    it.sockets[0].onclose({ code: 1006 });
    it.user = 'b';
    await assert.rejects(it.client.publish('chat', 'from a'), { code: 'user-changed', retriable: false });
    assert.equal((await it.opening(2)).token, undefined);
    assert.deepEqual([it.sent('pub'), it.view.records, it.view.state], [[], [], 'connecting']);
    assert.notEqual(it.hellos.at(-1).session, it.hellos[0].session);
  });
}

test('refreshToken changes the user of a connected client, whose queued records are dropped', async (t) => {
  const it = await loggedIn(t);
  const records = it.client.subscribe('t');
  records.next();
  it.say({ type: 'data', partition: 0, bytes: 2, records: [{ value: 'taken' }, { value: 'queued' }] });
  await it.client.refreshToken();
  assert.equal(it.view.state, 'live');
  it.user = 'b';
  await it.client.refreshToken();
  assert.deepEqual(it.view.records, []);
  await assert.rejects(records.next(), { code: 'user-changed' });
});

test('the first write of a user who logs in without a connection is sent', async (t) => {
  const it = await loggedIn(t);
  it.sockets[0].onclose({ code: 1006 });
  it.user = 'b';
  await it.client.refreshToken();
  const written = it.client.publish('chat', 'from b');
  await until(() => it.sent('pub').length === 1);
  it.say({ type: 'pubbed', seq: it.sent('pub')[0].seq });
  await written;
});

test('a write to a stream is not retried as another user', async (t) => {
  const it = await loggedIn(t);
  const requests = t.mock.method(globalThis, 'fetch', async () => new Response('expired', { status: 401 }));
  it.user = 'b';
  await assert.rejects(it.client.stream('t', 's').append([1]), { code: 'user-changed' });
  assert.equal(requests.mock.callCount(), 1);
});

test('a late token does not bring the previous user back', async (t) => {
  const slow = deferred();
  const it = await loggedIn(t, (user) => (user === 'slow' ? slow.promise : jwt(user)));
  const events = [];
  it.client.onLogin(({ type }) => type === 'refreshed' || events.push(type));
  it.user = 'slow';
  it.client.refreshToken();
  await settled();
  await it.client.refreshToken(jwt('b'));
  slow.resolve(jwt('a'));
  await settled();
  assert.deepEqual(events, ['user-changed']);
});

test('a function that names a new guest at each call still connects', async (t) => {
  const it = await loggedIn(t, () => jwt(`guest ${issued}`));
  it.sockets[0].close(1006);
  await it.opening(2);
  assert.equal(it.hellos.length, 2);
});

test('a logout ends all calls and empties views until the next login', async (t) => {
  const it = await loggedIn(t);
  const pending = it.client.publish('chat', 'x');
  it.client.logout();
  await Promise.all([pending, it.client.publish('chat', 'y'), it.client.get('t', 'k'), it.client.table('t').next()].map((call) => assert.rejects(call, { code: 'logged-out' })));
  await until(() => it.view.state === 'failed');
  assert.deepEqual([it.view.records, it.view.error.code, it.client.state, it.sockets.length], [[], 'logged-out', 'failed', 1]);
  await it.client.refreshToken();
  await it.opening(2);
  assert.deepEqual([it.view.state, it.sent('pub').length], ['connecting', 1]);
});

test('a new login revives the feeds that an expired one has failed', async (t) => {
  const it = await loggedIn(t, (user) => (user ? jwt(user) : Promise.reject(Object.assign(new Error('expired'), { retriable: false }))));
  let room;
  followMembers(it.client, 'chat', { data: { away: false } }, (view) => (room = view)).setData({ away: true });
  it.user = undefined;
  it.sockets[0].close(4401);
  await until(() => it.view.state === 'failed' && room.state === 'failed');
  it.user = 'a';
  await it.client.refreshToken();
  await it.opening(6);
  assert.deepEqual([it.client.state, it.view.error, room.error, it.sent('sub').at(-1).presence], ['connected', undefined, undefined, { data: { away: true } }]);
});

test('a node that ignores the token, as it needs no login, is no change of user', () => {
  const errors = [];
  const login = new Login(jwt('a'), (error) => errors.push(error.code));
  for (const user of ['a', 'anonymous', 'a']) login.welcomed(user, true);
  assert.deepEqual(errors, []);

  login.replace(undefined);
  login.welcomed('b', true);
  login.replace(jwt('a'));
  login.welcomed('a', true);
  assert.deepEqual(errors, ['user-changed', 'user-changed']);
});
