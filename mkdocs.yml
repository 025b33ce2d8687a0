# SPDX-License-Identifier: Apache-2.0
# The documentation site. docs/site/build builds it, and describes the variables below.
site_name: Tailrace
site_description: A Kafka-compatible event-streaming broker to which browsers connect directly
site_url: !ENV [DOCS_SITE_URL, ""]
site_dir: target/site
copyright: Licensed under Apache 2.0

# Not repo_url: with it, the theme calls GitHub's API from each reader's browser.
extra:
  repository: !ENV [DOCS_REPO_URL, ""]
  ref: !ENV [DOCS_REPO_REF, main]
  # Files outside docs that the site includes, by their path on the site.
  included:
    start.md: README.md
    changelog.md: CHANGELOG.md
    contributing.md: CONTRIBUTING.md
    clients/browser.md: websocket-gateway/src/main/web/README.md
    clients/java.md: client/README.md
    clients/quarkus.md: client/smallrye/README.md
    clients/reactor.md: client/reactor/README.md
    clients/schemas.md: client/schemas/README.md
    clients/test-kit.md: test-kit/README.md
    examples/browser.md: examples/README.md
    examples/java.md: examples/java/README.md
    reference/schema-formats.md: schemas/README.md
    assets/icon.svg: websocket-gateway/console/src/main/web/console/icon.svg
  # Weights in the search, by the start of a page's path. Other pages have 1.
  search_weights:
    decisions/: 0.3
    internals/: 0.5
    generated/: 0.5
    upgrade-notes/: 0.5
    changelog.md: 0.3
    reference/configuration.md: 0.5

hooks:
  - docs/site/hooks.py
extra_css:
  - site/style.css
exclude_docs: |
  /site/*
  !/site/style.css
not_in_nav: |
  /decisions/0*.md

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # the system's fonts, so that the site loads nothing from other hosts
  logo: assets/icon.svg
  favicon: assets/icon.svg
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: custom
      accent: custom
      toggle: { icon: material/weather-night, name: Switch to dark mode }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: custom
      accent: custom
      toggle: { icon: material/weather-sunny, name: Switch to light mode }
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
    - navigation.tabs
    - search.highlight

plugins:
  - search

markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.magiclink
  - pymdownx.superfences
  - toc: { permalink: true }

nav:
  - Start:
      - Manual: README.md
      - Quick start: start.md
      - compatibility.md
      - benchmarks.md
  - Guides:
      - Browsers:
          - guides/gateway.md
          - guides/live-tables.md
          - guides/application.md
          - guides/views.md
          - guides/queries.md
          - guides/view-sources.md
          - guides/chat.md
          - guides/durable-streams.md
          - The browser client: clients/browser.md
          - Examples for browsers: examples/browser.md
      - Java:
          - The Java client: clients/java.md
          - guides/spring-boot.md
          - Quarkus: clients/quarkus.md
          - Reactor: clients/reactor.md
          - The schema registry client: clients/schemas.md
          - The test kit: clients/test-kit.md
          - Examples in Java: examples/java.md
      - Any client:
          - guides/console.md
          - guides/schema-registry.md
          - Share groups: guides/share-groups.md
          - Dead letters: guides/dead-letters.md
          - Schedules: guides/schedules.md
          - guides/migration.md
  - Operations:
      - Set up:
          - operations/sizing.md
          - operations/jvm.md
          - operations/install.md
          - operations/cluster.md
          - operations/containers.md
          - operations/kubernetes.md
          - operations/one-address.md
          - operations/zones.md
          - operations/security.md
          - operations/providers.md
          - operations/apply.md
      - Run:
          - operations/status.md
          - operations/scaling.md
          - operations/moving-browsers.md
          - operations/backup.md
          - operations/erasing.md
          - operations/tiered-storage.md
          - operations/upgrading.md
      - When something fails:
          - operations/troubleshooting.md
          - operations/problems.md
          - operations/failures.md
          - operations/runbooks.md
  - Reference:
      - reference/commands.md
      - reference/configuration.md
      - reference/topic-configs.md
      - reference/group-configs.md
      - reference/tokens.md
      - reference/metrics.md
      - reference/bounds.md
      - reference/jmx.md
      - reference/backup-status.md
      - Gateway protocol: reference/gateway-protocol.md
      - Filters and values: reference/filters.md
      - generated/apis.md
      - Schema formats: reference/schema-formats.md
      - reference/glossary.md
  - Releases:
      - Changelog: changelog.md
      - Upgrade notes:
          - upgrade-notes/0.9.0.md
          - upgrade-notes/0.8.0.md
          - upgrade-notes/earlier-releases.md
  - Internals:
      - architecture.md
      - internals/replication.md
      - internals/views.md
      - internals/coordinators.md
      - internals/remote-objects.md
      - storage-format.md
      - decisions/README.md
      - Development:
          - Contributing: contributing.md
          - internals/testing.md
          - internals/running-benchmarks.md
          - internals/releasing.md
