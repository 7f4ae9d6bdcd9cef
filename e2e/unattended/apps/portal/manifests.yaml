apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: portal
spec:
  jobName: portal-probe
  module: http_2xx
  prober: {url: "blackbox.monitoring.svc:9115"}
  targets:
    staticConfig:
      static:
        - http://portal.${NAMESPACE}.svc.cluster.local/
        - http://portal.${NAMESPACE}.svc.cluster.local/v2/platform/base/tags/list
