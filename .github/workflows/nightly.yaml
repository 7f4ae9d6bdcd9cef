# Runs the stages of `make test-release` in parallel, every night and before a release.
name: nightly
on:
  schedule: [{cron: "43 2 * * *"}]
  workflow_dispatch:
  workflow_call:
permissions: {contents: read}
jobs:
  hosted:
    strategy:
      fail-fast: false
      matrix:
        stage: [lint lint-workflows npm console-lint test-browser, test test-integration, test-simulation test-campaign]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env: {PYTHON: python, CHROMIUM: /usr/bin/google-chrome}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with: {python-version-file: .python-version}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.27", cache: false}
      - name: Restore the cluster binaries
        uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ~/.cache/incident-commander
          key: go-programs-${{ hashFiles('e2e/cluster/modules/*/go.sum') }}
      - name: Install the packages that the tests cannot install without root
        if: contains(matrix.stage, 'test-integration')
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends pgbouncer postgresql prometheus prometheus-alertmanager
          sudo systemctl disable --now pgbouncer postgresql prometheus prometheus-alertmanager
      - run: echo "$CONDA/condabin" >> "$GITHUB_PATH"
      - run: make test-release STAGE="${{ matrix.stage }}"
  # The local cluster needs root on Debian, and its own containerd.
  cluster:
    strategy:
      fail-fast: false
      matrix: {stage: [e2e, e2e-reference-fast, e2e-prevention]}
    runs-on: ubuntu-24.04
    container:
      image: docker.io/library/python:3.15-bookworm
      options: --privileged --init --cgroupns=host
      volumes: [/var/lib/incident-commander, /var/lib/containers, "/lib/modules:/lib/modules:ro"]
    timeout-minutes: 120
    env: {INCIDENT_COMMANDER_CLUSTER: /var/lib/incident-commander/cluster}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.27", cache: false}
      - run: apt-get update
      - name: Install the tools that build the prevention cases
        if: matrix.stage == 'e2e-prevention'
        run: apt-get install --yes --no-install-recommends maven npm openjdk-17-jdk-headless
      - run: make test-release STAGE="${{ matrix.stage }}"
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: failure()
        with: {name: "logs-${{ matrix.stage }}", path: out}
  # The local node needs root and conda, and Podman cannot share a machine with the local cluster.
  kind:
    strategy:
      matrix: {stage: [e2e-kind-local, e2e-nodes]}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.27", cache: false}
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with: {python-version-file: .python-version}
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends debian-archive-keyring
      - run: sudo env "PATH=$PATH:$CONDA/condabin" make test-release STAGE="${{ matrix.stage }}"
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: failure()
        with: {name: "logs-${{ matrix.stage }}", path: out}
