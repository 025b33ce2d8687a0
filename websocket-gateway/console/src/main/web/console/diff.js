// SPDX-License-Identifier: Apache-2.0
// Two texts side by side.

/** Above so many comparisons, all lines between the common beginning and end count as changed. */
const MOST_CELLS = 4_000_000;

const SHORT = 64;

/** A line that gets a comma because another follows has not changed. */
const plain = (line) => line.replace(/,$/, '');

/** Puts each short object or list of indented JSON on one line, so that a field of a schema is usually one line. */
export function compact(json) {
  const lines = [];
  const starts = [];
  for (const line of json.split('\n')) {
    if (/[[{]$/.test(line)) starts.push(lines.length);
    lines.push(line);
    if (!/^ *[\]}]/.test(line)) continue;
    const start = starts.pop();
    const inner = lines.slice(start + 1, -1).map((it) => it.trim()).join(' ');
    if (start > 0 && inner.length <= SHORT) lines.push(lines.splice(start)[0] + inner + line.trim());
  }
  return lines.join('\n');
}

/** @returns rows of { left, right, same }; a side is null where only the other text has a line */
export function sideBySide(before, after) {
  const [left, right] = [before.split('\n'), after.split('\n')];
  const rows = [];
  let [i, j] = [0, 0];
  for (const [nextI, nextJ] of [...commonLines(left.map(plain), right.map(plain)), [left.length, right.length]]) {
    while (i < nextI || j < nextJ) rows.push({ left: i < nextI ? left[i++] : null, right: j < nextJ ? right[j++] : null, same: false });
    if (i < left.length) rows.push({ left: left[i++], right: right[j++], same: true });
  }
  return rows;
}

/** The longest common subsequence, as pairs of line numbers. */
function commonLines(a, b) {
  const shorter = Math.min(a.length, b.length);
  let [start, end] = [0, 0];
  while (start < shorter && a[start] === b[start]) start++;
  while (start + end < shorter && a.at(-1 - end) === b.at(-1 - end)) end++;
  const pairs = Array.from({ length: start }, (_, i) => [i, i]);
  const [n, m] = [a.length - start - end, b.length - start - end];
  if (n * m <= MOST_CELLS) {
    const longest = Array.from({ length: n + 1 }, () => new Uint16Array(m + 1));
    for (let i = n - 1; i >= 0; i--) {
      for (let j = m - 1; j >= 0; j--) longest[i][j] = a[start + i] === b[start + j] ? longest[i + 1][j + 1] + 1 : Math.max(longest[i + 1][j], longest[i][j + 1]);
    }
    for (let i = 0, j = 0; i < n && j < m;) {
      if (a[start + i] === b[start + j]) pairs.push([start + i++, start + j++]);
      else if (longest[i + 1][j] >= longest[i][j + 1]) i++;
      else j++;
    }
  }
  for (let back = end; back > 0; back--) pairs.push([a.length - back, b.length - back]);
  return pairs;
}
