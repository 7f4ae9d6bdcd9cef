# A tag such as v1.2.3 publishes a signed multi-architecture image and chart to GHCR, and the files to a GitHub release,
# all with provenance. The build jobs run third-party packages, so they cannot publish or sign.
name: release
on:
  push: {tags: ["v*"]}
permissions: {contents: read}
jobs:
  test:
    uses: ./.github/workflows/nightly.yaml
  build:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {fetch-depth: 0, persist-credentials: false} # the notes need all commits since the last tag
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with: {python-version-file: .python-version}
      - if: matrix.arch == 'amd64'
        run: make release TAG="$GITHUB_REF_NAME" REGISTRY="ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"
      - if: matrix.arch == 'arm64'
        run: make image-archive && mv dist/*-image.tar "dist/incident-commander-${GITHUB_REF_NAME#v}-image-arm64.tar"
      - name: Check that the image starts
        run: docker run --rm "incident-commander:${GITHUB_REF_NAME#v}" --help
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: {name: "${{ matrix.arch }}", path: dist, if-no-files-found: error}
  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions: {contents: write, packages: write, id-token: write, attestations: write}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with: {path: dist, pattern: "{amd64,arm64}", merge-multiple: true}
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
      - name: Complete the checksums
        working-directory: dist
        run: sha256sum -- *-arm64.tar >> SHA256SUMS && sha256sum --check SHA256SUMS
      - name: Push and sign the image and chart
        id: push
        env: {TOKEN: "${{ github.token }}"}
        run: |
          registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          release/publish "$registry" "${GITHUB_REF_NAME#v}" dist >> "$GITHUB_OUTPUT"
          echo "registry=$registry" >> "$GITHUB_OUTPUT"
      - name: Attest the image
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.push.outputs.registry }}/incident-commander
          subject-digest: ${{ steps.push.outputs.image }}
          push-to-registry: true
      - name: Attest the chart
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.push.outputs.registry }}/charts/incident-commander
          subject-digest: ${{ steps.push.outputs.chart }}
          push-to-registry: true
      - name: Attest the files
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with: {subject-path: "dist/*"}
      - name: Publish the files and notes
        env: {GH_TOKEN: "${{ github.token }}"}
        run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes-file dist/NOTES.md
