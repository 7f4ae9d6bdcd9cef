# Installs the chart with Flux from a git repository: docs/install.md. Replace the URL, the image and the Prometheus URL.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: incident-commander
  namespace: flux-system
spec:
  interval: 10m
  url: https://git.example.com/platform/incident-commander.git
  ref: {branch: main} # in production, pin the tag or commit that your image was built from
  ignore: |
    /*
    !/charts/
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: incident-commander
  namespace: flux-system
spec:
  chart:
    spec:
      chart: charts/incident-commander
      sourceRef: {kind: GitRepository, name: incident-commander}
      reconcileStrategy: Revision # upgrade on a new commit, even if the chart's version is unchanged
  interval: 10m
  releaseName: incident-commander
  targetNamespace: incident-commander
  storageNamespace: incident-commander
  # Required. The chart replaces its hooks with others of the same name, which Flux's post-renderer rejects.
  postRenderStrategy: nohooks
  install:
    # Flux never deletes this namespace, so the signing keys survive an uninstall.
    createNamespace: true
    crds: CreateReplace
    remediation: {retries: 2}
  upgrade:
    # The setup hook updates CRDs too, but a new kind must exist before Helm runs any hook.
    crds: CreateReplace
    remediation: {retries: 2} # roll back a failed upgrade
  driftDetection:
    mode: disabled # or warn, or enabled
    ignore:
      # Scaling the executor to zero is an emergency stop, which drift correction must not undo.
      - target: {kind: Deployment, name: executor}
        paths: [/spec/replicas]
  values:
    image: {repository: registry.example.com/incident-commander}
    prometheus: {url: "http://prometheus-operated.monitoring.svc:9090"}
