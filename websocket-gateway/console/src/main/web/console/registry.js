// SPDX-License-Identifier: Apache-2.0
// The schema registry's API, as Confluent defines it.

import { ask, name, nodeUrl } from './api.js';

export const SCHEMA_TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

export function registry(path, options = {}) {
  return ask(nodeUrl(path), options);
}

/** @returns { subject, version, id, schema, schemaType, references } */
export async function versionOf(subject, version, signal) {
  return { schemaType: 'AVRO', references: [], ...await registry(`subjects/${name(subject)}/versions/${version}`, { signal }) };
}

/** The topic that a subject is named after; undefined if the name has another form. */
export function topicOf(subject) {
  return subject.match(/^(?::[^:]*:)?([\w.-]+)-(?:key|value)$/)?.[1];
}

export function subjectAddress(subject, version) {
  return `#/schemas/${name(subject)}${version ? `?version=${version}` : ''}`;
}

/** Those of the subjects TOPIC-key and TOPIC-value that exist: { key, value }. */
export async function subjectsOf(topic, signal) {
  const names = await registry(`subjects?subjectPrefix=${name(topic)}-`, { signal });
  return Object.fromEntries(['key', 'value'].map((part) => [part, `${topic}-${part}`]).filter(([, subject]) => names.includes(subject)));
}
