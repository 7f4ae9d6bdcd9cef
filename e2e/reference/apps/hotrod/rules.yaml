# Prometheus renames HotROD's `endpoint` label to `exported_endpoint` if the scrape target has a label of that name.
groups:
  - name: hotrod
    rules:
      - alert: DispatchHighErrorRate
        expr: |
          sum by (namespace, service, job) (
            rate(hotrod_requests_total{endpoint="/dispatch", error="true"}[2m])
            or rate(hotrod_requests_total{exported_endpoint="/dispatch", error="true"}[2m])
          ) / sum by (namespace, service, job) (
            rate(hotrod_requests_total{endpoint="/dispatch"}[2m])
            or rate(hotrod_requests_total{exported_endpoint="/dispatch"}[2m])
          ) > 0.1
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: More than 10% of dispatch requests fail.
      - alert: DispatchHighLatency
        expr: |
          sum by (namespace, service, job) (
            rate(hotrod_request_latency_sum{endpoint="/dispatch"}[2m])
            or rate(hotrod_request_latency_sum{exported_endpoint="/dispatch"}[2m])
          ) / sum by (namespace, service, job) (
            rate(hotrod_request_latency_count{endpoint="/dispatch"}[2m])
            or rate(hotrod_request_latency_count{exported_endpoint="/dispatch"}[2m])
          ) > 3
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Dispatch requests take more than 3 seconds on average.
