# Runs lint, the quick tests and the smoke tests, and the scenarios on kind.
# nightly.yaml runs the other tests.
# Actions are pinned by commit, so moving a tag cannot change what runs.
name: ci
on:
  push: {branches: [main]}
  pull_request:
permissions: {contents: read}
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env: {CI: "true"}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with: {python-version-file: .python-version}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.27", cache: false}
      - name: Cache the cluster binaries
        uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ~/.cache/incident-commander
          key: go-programs-${{ hashFiles('e2e/cluster/modules/*/go.sum') }}
      - run: make lint
      - name: Install the packages that the tests cannot install without root
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends pgbouncer postgresql prometheus prometheus-alertmanager
          sudo systemctl disable --now pgbouncer postgresql prometheus prometheus-alertmanager
      - run: echo "$CONDA/condabin" >> "$GITHUB_PATH"
      - run: make test test-smoke test-campaign-smoke
  console:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env: {CI: "true", CHROMIUM: /usr/bin/google-chrome}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with: {python-version-file: .python-version}
      - run: make console-lint test-browser-smoke
  integrations:
    strategy:
      fail-fast: false
      matrix: {target: [lint-workflows, test-tracing, test-terraform, test-minimum]}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env: {CI: "true"}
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
      - run: echo "$CONDA/condabin" >> "$GITHUB_PATH"
      - run: e2e/cluster/binaries etcd kubernetes
        if: matrix.target == 'test-tracing'
      - run: make ${{ matrix.target }}
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env: {CI: "true"}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with: {python-version-file: .python-version}
      - run: make e2e-kind
      - run: out/try/bin/kind export logs out/e2e/kind --name incident-commander-trial
        if: failure()
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: always()
        with: {name: e2e, path: out/e2e}
