// SPDX-License-Identifier: Apache-2.0
// A live table: a repair leaves it when it is done or deleted.

import { tailrace } from 'http://localhost:8080/client.js';

const state = document.querySelector('#repairs small');
const repairs = tailrace.table('repairs', { filter: { json: { status: 'open' } } });

try {
  for await (const rows of repairs) {
    state.textContent = repairs.partial ? 'may be outdated' : repairs.state;
    document.querySelector('#repairs tbody').replaceChildren(...rows.toSorted((a, b) => a.key.localeCompare(b.key)).map(newRow));
  }
} catch (error) {
  state.textContent = error.message;
  document.querySelector('#repairs tbody').replaceChildren();
}

function newRow({ key, json }) {
  const row = document.createElement('tr');
  for (const text of [key, json.machine, json.problem]) row.insertCell().textContent = text;
  return row;
}
