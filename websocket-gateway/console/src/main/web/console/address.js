// SPDX-License-Identifier: Apache-2.0
// A page's state is in its address, so links, reloads and Back restore it.

/** @param usual what holds where the address says nothing; its types are those of the result */
export function stateOf(query, usual) {
  return Object.fromEntries(Object.entries(usual).map(([name, value]) => {
    const told = query.get(name);
    if (told === null) return [name, value];
    if (typeof value === 'number') return [name, /^\d{1,15}$/.test(told) ? Number(told) : value];
    return [name, typeof value === 'boolean' ? told === 'true' : told];
  }));
}

/** The address with a state: only what is not as usual is in it. */
export function addressOf(path, state, usual) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(state)) if (value !== usual[name]) query.set(name, value);
  return `#${path}${query.size > 0 ? `?${query}` : ''}`;
}
