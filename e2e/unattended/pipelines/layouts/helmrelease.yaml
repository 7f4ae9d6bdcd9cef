apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: "${RELEASE}"}
spec: {url: "${GIT_URL}", ref: {branch: main}, interval: 1m}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: "${RELEASE}"}
spec:
  interval: 1m
  driftDetection: {mode: enabled}
  chart:
    spec:
      chart: ./chart
      sourceRef: {kind: GitRepository, name: "${RELEASE}"}
      reconcileStrategy: Revision
      valuesFiles: [chart/values.yaml, chart/base.yaml, chart/change.yaml]
