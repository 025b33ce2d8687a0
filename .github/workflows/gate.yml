# SPDX-License-Identifier: Apache-2.0
name: gate
on:
  workflow_call:
    inputs:
      options:
        description: The options of .ci/run
        type: string
        required: true
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  # The name is that of the calling workflow, so a push cancels neither a release nor the weekly run.
  group: gate-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  run:
    runs-on: ubuntu-latest
    # The script installs Debian's packages, as root. Chromium needs more shared memory than the default.
    # The tests of sick nodes create network namespaces and loop devices.
    container:
      image: debian:trixie
      options: --init --shm-size=1g --privileged
    env:
      LANG: C.UTF-8
    timeout-minutes: ${{ inputs.options && 240 || 90 }}
    steps:
      - run: apt-get -q update && apt-get -q -y install git curl unzip procps bzip2 iproute2 e2fsprogs libatomic1
      # A container has files only for the loop devices that existed at its start.
      - run: for n in $(seq 0 31); do [ -e "/dev/loop$n" ] || mknod "/dev/loop$n" b 7 "$n"; done
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the last turn and the last release
      - run: git config --global --add safe.directory '*'
      - uses: actions/setup-java@v6
        with: { distribution: temurin, java-version: 25 }
      # Debian's Maven is too old.
      - run: echo "$(./mvnw -B -v | sed -n 's/^Maven home. //p')/bin" >> "$GITHUB_PATH"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-go@v7
        with:
          go-version-file: tests/system/src/test/resources/foreign-clients/go/go.mod
          cache: false
      - uses: azure/setup-helm@v5
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # setup-python has no builds for Debian.
      - run: |
          micromamba create -q -y -p /opt/python --override-channels -c conda-forge "python=$(cat .python-version)"
          ln -s /opt/python/bin/python3 /usr/local/bin/python3
      - run: .ci/run ${{ inputs.options }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports
          path: |
            **/target/*-reports
            tests/system/target/simulation
            tests/system/target/chaos
            tests/system/target/nodes
            !**/*.img
