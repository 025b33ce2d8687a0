# SPDX-License-Identifier: Apache-2.0
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: { interval: weekly }
    groups:
      # Vert.x is built against one version of Netty.
      vertx-and-netty:
        patterns: ['io.vertx:*', 'io.netty:*']
  - package-ecosystem: npm
    directory: websocket-gateway/src/test/js
    schedule: { interval: monthly }
  - package-ecosystem: gomod
    directories:
      - tests/system/src/test/resources/foreign-clients/go
      - tests/system/src/test/resources/foreign-clients/schemas
    schedule: { interval: monthly }
  - package-ecosystem: pip
    directory: docs/site
    schedule: { interval: monthly }
    groups:
      site:
        patterns: ['*']
  - package-ecosystem: docker
    directory: conf/container
    schedule: { interval: weekly }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
