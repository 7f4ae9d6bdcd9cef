groups:
  - name: portal
    rules:
      - alert: PortalHighErrorRatio
        expr: |
          sum by (namespace, service) (rate(caddy_http_request_duration_seconds_count{server="srv0",code=~"5.."}[5m]))
          / sum by (namespace, service) (rate(caddy_http_request_duration_seconds_count{server="srv0"}[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to the portal fail."
      - alert: PortalProbeFailed
        expr: probe_success{job="portal-probe"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The probe of {{ $labels.instance }} fails.
