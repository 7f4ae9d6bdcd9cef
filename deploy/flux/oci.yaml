# Installs the packaged chart with Flux from a registry: docs/install.md. Replace the URL, the image and the Prometheus URL.
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: incident-commander
  namespace: flux-system
spec:
  interval: 10m
  url: oci://registry.example.com/charts/incident-commander
  ref: {semver: 0.1.x} # the image's tag defaults to the chart's appVersion
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: incident-commander
  namespace: flux-system
spec:
  chartRef: {kind: OCIRepository, name: incident-commander}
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
