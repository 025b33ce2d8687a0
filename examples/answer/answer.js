// SPDX-License-Identifier: Apache-2.0
// Follows the stream that the page's address names. The answer is in the stream, so a reload loses nothing.

const [answer, status, problem] = ['#answer', '[role=status]', '[role=alert]'].map((css) => document.querySelector(css));

/** @param {Error} failure */
function report(failure) {
  problem.textContent = failure.message;
}

async function ask() {
  const response = await fetch(`answers?to=${document.querySelector('input').valueAsNumber}`, { method: 'POST' });
  if (!response.ok) throw new Error(await response.text());
  location.search = `id=${await response.text()}`;
}

/** Returns the response with its text, or null if the request should be repeated. @param {string} url */
async function poll(url) {
  try {
    const response = await fetch(url);
    return response.status === 429 || response.status >= 500 ? null : { ok: response.ok, headers: response.headers, text: await response.text() };
  } catch {
    return null;
  }
}

/** The service returns only the URL of the stream, which the node serves. @param {string} id */
async function follow(id) {
  const stream = await (await fetch(`answers/${encodeURIComponent(id)}`)).text();
  for (let offset = '-1'; ;) {
    const next = await poll(`${stream}?offset=${offset}&live=long-poll`);
    status.textContent = next ? 'Writing' : 'Reconnecting';
    if (!next) {
      await new Promise((resolve) => setTimeout(resolve, 1000));
      continue;
    }
    if (!next.ok) throw new Error(JSON.parse(next.text).text);
    answer.append(next.text);
    offset = next.headers.get('stream-next-offset');
    if (next.headers.has('stream-closed')) return;
  }
}

document.querySelector('form').addEventListener('submit', (event) => {
  event.preventDefault();
  ask().catch(report);
});

const id = new URLSearchParams(location.search).get('id');
if (id) {
  follow(id).then(() => (status.textContent = 'Complete'), (failure) => {
    status.textContent = 'Failed';
    report(failure);
  });
}
