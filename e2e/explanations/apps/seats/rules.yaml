groups:
  - name: seats
    interval: 15s
    rules:
      - alert: SeatsErrorRatio
        expr: |
          sum by (namespace, job) (rate(http_request_duration_seconds_count{job="seats", status_code=~"5.."}[1m]))
          / sum by (namespace, job) (rate(http_request_duration_seconds_count{job="seats"}[1m])) > 0.1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of reservation requests fail.'}
