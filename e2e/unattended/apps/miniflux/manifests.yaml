apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: miniflux
spec:
  jobName: miniflux-probe
  module: miniflux_api
  prober: {url: "blackbox.monitoring.svc:9115"}
  targets:
    staticConfig:
      static:
        - http://haproxy.${NAMESPACE}.svc.cluster.local/v1/me
