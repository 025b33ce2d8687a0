# SPDX-License-Identifier: Apache-2.0
clusterSecret: tailrace-nodes
tls: { issuer: { kind: ClusterIssuer, name: internal }, names: [a.example.org, 192.0.2.1], clusterDomain: k8s.example }
admin: { secret: tailrace-admin }
users:
  shop:
    secret: shop
    allow: [{ operations: [read, write], topic: orders-* }, { operations: [read], group: "it's $(id)" }]
topics:
  audit: {}
  orders: { partitions: 6, replicas: 3, config: { segment.bytes: 268435456, cleanup.policy: [compact, delete] } }
racks: { enabled: true }
backup: { claim: backup, secret: backup, restore: { name: b1, at: "2026-12-25T18:30:05Z" } }
pod: { initContainers: [{ name: own, image: example.org/own }] }
