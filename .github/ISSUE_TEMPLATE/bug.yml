# SPDX-License-Identifier: Apache-2.0
name: Bug report
description: Tailrace gives a wrong result, fails, or differs from Kafka
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Report a vulnerability as SECURITY.md says, not here. Remove passwords, secrets and tokens from what you paste.
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `bin/tailrace version`, the operating system, and the client with its version
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps
      description: What you did, what happened, and what you expected
    validations:
      required: true
  - type: textarea
    id: bundle
    attributes:
      label: Debug bundle
      description: >-
        Run `bin/tailrace debug bundle` while the fault lasts, and attach the zip file. It has no secrets and no records,
        but it names hosts, topics, groups and users. The next two fields are only for nodes that the bundle lacks.
  - type: textarea
    id: configuration
    attributes:
      label: Configuration
      description: The number of nodes, and the keys of nodes and topics that differ from the defaults
      render: properties
  - type: textarea
    id: log
    attributes:
      label: Log
      description: The lines of each node, from shortly before the fault
      render: text
