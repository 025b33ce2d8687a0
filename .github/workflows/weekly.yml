# SPDX-License-Identifier: Apache-2.0
name: weekly
on:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  all-tests:
    uses: ./.github/workflows/gate.yml
    with:
      options: --all
  check:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: seeds-1, script: .ci/weekly seeds 1/3, result: tests/system/target/simulation }
          - { name: seeds-2, script: .ci/weekly seeds 2/3, result: tests/system/target/simulation }
          - { name: seeds-3, script: .ci/weekly seeds 3/3, result: tests/system/target/simulation }
          - { name: full-1, script: .ci/weekly full 1/4, root: true, packages: kcat haproxy python3-venv }
          - { name: full-2, script: .ci/weekly full 2/4, root: true, packages: kcat haproxy python3-venv }
          - { name: full-3, script: .ci/weekly full 3/4, root: true, packages: kcat haproxy python3-venv }
          - { name: full-4, script: .ci/weekly full 4/4, root: true, packages: kcat haproxy python3-venv }
          - { name: reproducible, script: .ci/weekly reproducible }
          - { name: sbom, script: .ci/weekly sbom, result: packaging/target/licences }
          - { name: coverage, script: .ci/coverage, result: target/coverage/html }
          - { name: ecosystem, script: .ci/weekly ecosystem }
          - { name: kafka-peer, script: .ci/weekly kafka-peer, result: tests/system/target/conversations }
          - { name: old-kafka, script: JAVA17_HOME=/usr/lib/jvm/java-17-openjdk-amd64 .ci/weekly old-kafka, packages: openjdk-17-jdk-headless }
          - { name: mysql, script: .ci/weekly mysql }
          - { name: library, script: .ci/weekly library }
          - { name: samples, script: .ci/weekly samples }
          - { name: earlier, script: .ci/weekly earlier, root: true, packages: haproxy }
          - { name: faults, script: .ci/weekly faults, root: true }
          - { name: planned, script: .ci/weekly planned, root: true }
          - { name: sick, script: .ci/weekly sick, root: true }
          - { name: benchmarks, script: .ci/weekly benchmarks, packages: kcat postgresql time }
          - { name: image, script: .ci/weekly image }
          - { name: package, script: .ci/weekly package, root: true, packages: openjdk-25-jre-headless }
          - { name: chart, script: .ci/weekly chart }
          - name: foreign-clients
            script: .ci/weekly foreign-clients
            root: true # Ubuntu denies other users the namespaces of OneAddressIT
            packages: kcat haproxy wine python3-venv krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the commit of the last release
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      # The runner's Maven may be too old.
      - run: echo "$(./mvnw -B -v | sed -n 's/^Maven home. //p')/bin" >> "$GITHUB_PATH"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - if: matrix.name == 'foreign-clients' || startsWith(matrix.name, 'full')
        uses: actions/setup-go@v7
        with:
          go-version-file: tests/system/src/test/resources/foreign-clients/go/go.mod
          cache: false
      - if: matrix.name == 'earlier' || matrix.name == 'faults' || matrix.name == 'chart' || matrix.name == 'mysql'
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - if: matrix.packages
        run: sudo apt-get -q update && sudo DEBIAN_FRONTEND=noninteractive apt-get -q -y install ${{ matrix.packages }}
      - if: ${{ !matrix.root }}
        run: ${{ matrix.script }}
      - if: matrix.root
        run: |
          trap 'sudo chown -R "$USER" .' EXIT
          # Docker's firewall rules can drop the bridged packets between the namespaces of RootSite.
          sudo iptables -I FORWARD -s 198.18.0.0/16 -d 198.18.0.0/16 -j ACCEPT
          sudo git config --global --add safe.directory '*'
          sudo prlimit --nofile=65536 env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" ${{ matrix.script }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.name }}-reports
          path: |
            **/target/*-reports
            tests/system/target/chaos
            tests/system/target/nodes
            !**/*.img
          if-no-files-found: ignore
      - if: always() && matrix.result
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.name }}
          path: ${{ matrix.result }}
          if-no-files-found: ignore
  firefox:
    runs-on: ubuntu-latest
    container: debian:bookworm # for Debian's Firefox
    timeout-minutes: 60
    env:
      HOME: /root # Firefox rejects a home folder of another user
    steps:
      - run: apt-get -q update && apt-get -q -y install --no-install-recommends bzip2 ca-certificates curl firefox-esr git libatomic1 nginx procps python3 unzip
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: micromamba create -q -y -p /opt/geckodriver --override-channels -c conda-forge geckodriver
      - run: PATH=$PATH:/opt/geckodriver/bin .ci/weekly firefox
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: firefox-reports
          path: '**/target/*-reports'
          if-no-files-found: ignore
