groups:
  - name: registry
    rules:
      - alert: RegistryHighErrorRatio
        expr: |
          sum by (namespace, service) (rate(registry_http_requests_total{code=~"5.."}[5m]))
          / sum by (namespace, service) (rate(registry_http_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to Registry fail."
      - alert: RegistryProbeFailed
        expr: probe_success{job="registry-probe"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The probe of {{ $labels.instance }} fails.
