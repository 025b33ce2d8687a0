// SPDX-License-Identifier: Apache-2.0
// The nodes that answer this page. Behind a load balancer, each request can reach another one.

const FORGET_MS = 60_000;

/** By node: when it last answered, and its last response for each path. */
const nodes = new Map();
let listener = () => {};

/** Records a response that names its node, and returns it. */
export function answered(path, response) {
  if (typeof response.node !== 'number') return response;
  const isNew = !nodes.has(response.node);
  nodes.set(response.node, { ...nodes.get(response.node), node: response.node, atMs: performance.now(), [path]: response });
  for (const { node, atMs } of nodes.values()) if (performance.now() - atMs > FORGET_MS) nodes.delete(node);
  if (isNew) listener();
  return response;
}

/** Returns the nodes that answered within the last minute, the lowest id first. */
export function answering() {
  return [...nodes.values()].sort((a, b) => a.node - b.node);
}

/** Sets the function that is called when a further node answers. */
export function onNewNode(callback) {
  listener = callback;
}
