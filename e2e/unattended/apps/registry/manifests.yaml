apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: registry
spec:
  jobName: registry-probe
  module: oci_manifest
  prober: {url: "blackbox.monitoring.svc:9115"}
  targets:
    staticConfig:
      static:
        - http://registry.${NAMESPACE}.svc.cluster.local:5000/v2/platform/base/manifests/stable
