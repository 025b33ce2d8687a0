# SPDX-License-Identifier: Apache-2.0
name: weekly
on:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: seeds, script: .ci/weekly seeds, result: tests/system/target/simulation }
          - { name: reproducible, script: .ci/weekly reproducible }
          - { name: sbom, script: .ci/weekly sbom, result: packaging/target/licences }
          - { name: coverage, script: .ci/coverage, result: target/coverage/html }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: ${{ matrix.script }}
      - if: always() && matrix.result
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.name }}
          path: ${{ matrix.result }}
          if-no-files-found: ignore
