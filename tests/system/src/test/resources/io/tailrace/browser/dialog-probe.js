// SPDX-License-Identifier: Apache-2.0
// Runs in the console for ConsoleDialogsIT. It presses buttons until a new dialog opens, and holds back what that dialog sends.

const probe = (window.probe = { places: new Set(), held: [], isHolding: false });
const pressed = new Set();
let pending = 0;
let opened = null;

const { fetch, WebSocket, HTMLDialogElement } = window;
window.fetch = async (url, options = {}) => {
  // Searches and queries are reads, which the page behind a dialog repeats at any time.
  const isRead = (options.method ?? 'GET') === 'GET' || /\/(search|rows)$/.test(String(url));
  if (probe.isHolding && !isRead) {
    return new Promise((resolve) => probe.held.push(() => resolve(Response.json({ text: 'held back' }, { status: 503 }))));
  }
  pending++;
  try {
    const response = await fetch(url, options);
    if (!String(url).endsWith('/admin/cluster')) return response;
    // Partitions can be moved only if there is a second node.
    const cluster = await response.json();
    return Response.json({ ...cluster, brokers: [...cluster.brokers, { ...cluster.brokers[0], id: 99 }] });
  } finally {
    pending--;
  }
};

const { send } = WebSocket.prototype;
WebSocket.prototype.send = function (message) {
  if (!probe.isHolding || !String(message).includes('"type":"pub"')) return send.call(this, message);
  for (const frame of message.split('\x1e')) {
    const data = JSON.stringify({ type: 'err', seq: JSON.parse(frame).seq, code: 'invalid', retriable: false, text: 'held back' });
    probe.held.push(() => this.dispatchEvent(new MessageEvent('message', { data })));
  }
};

const { showModal } = HTMLDialogElement.prototype;
HTMLDialogElement.prototype.showModal = function () {
  opened = new Error().stack.match(/[\w-]+\.js:\d+/g).find((it) => !it.startsWith('dialogs.js'));
  showModal.call(this);
};

const pause = () => new Promise((done) => setTimeout(done, 30));

async function settle() {
  do await pause();
  while (pending > 0);
  await pause();
}

const labelOf = (button) => button.ariaLabel ?? button.textContent;
const buttons = () => [...document.querySelectorAll('main button:enabled:not([role=radio], [aria-haspopup], [aria-expanded], .sort)')];

async function press(page, label) {
  if (location.hash !== page) {
    location.hash = page;
    await settle();
  }
  document.querySelector('td.choosing input:not(:checked)')?.click();
  opened = null;
  buttons().find((it) => labelOf(it) === label)?.click();
  await settle();
}

probe.close = () => document.querySelectorAll('dialog').forEach((it) => it.close());

/** Returns the file and line that have opened a dialog for the first time, or null if the page has no more. */
probe.next = async (page) => {
  for (;;) {
    probe.close();
    await press(page, null);
    const label = buttons().map(labelOf).find((it) => !pressed.has(page + it));
    if (label === undefined) return null;
    pressed.add(page + label);
    await press(page, label);
    if (opened && !probe.places.has(opened)) {
      probe.places.add(opened);
      probe.reopen = () => press(page, label);
      return opened;
    }
  }
};

/** Gives the open dialog something to send. */
probe.fill = () => {
  for (const input of document.querySelectorAll('dialog :is(input, textarea):enabled')) {
    if (input.type === 'file' && input.files.length === 0) {
      const transfer = new DataTransfer();
      transfer.items.add(new File(['key,value\na,1\n'], 'rows.csv'));
      input.files = transfer.files;
      input.dispatchEvent(new Event('change', { bubbles: true }));
    } else if (input.inputMode === 'numeric' || (input.value === '' && (input.required || input.name === 'group' || input.inputMode === 'decimal' || input.placeholder === 'any'))) {
      input.value = input.inputMode ? '99' : 'id';
      input.dispatchEvent(new Event('input', { bubbles: true }));
    }
  }
};

/** Focuses what Enter submits from. */
probe.focus = () => {
  const inputs = [...document.querySelectorAll('dialog input:enabled:is([type=text], [type=number], [type=password])')];
  (inputs.find((it) => it.checkVisibility()) ?? document.querySelector('dialog [type=submit]')).focus();
};

/** Returns the number of requests that were held back, and ends them. */
probe.release = async () => {
  await settle();
  probe.isHolding = false;
  const held = probe.held.splice(0);
  held.forEach((end) => end());
  while (document.querySelector('dialog[open] [aria-disabled]')) await pause();
  return held.length;
};
