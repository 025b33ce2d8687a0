# SPDX-License-Identifier: Apache-2.0
# What the service "setup" of the compose files creates and updates. docs/operations/apply.md has all fields, such as:
#   topics:
#     orders: { partitions: 6, config: { retention.ms: 7d } }
owner: compose
topics: {}
