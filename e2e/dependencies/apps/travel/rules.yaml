groups:
  - name: travel
    rules:
      - alert: SearchErrorBudgetBurn
        expr: |
          sum by (namespace, service) (rate(http_requests_total{job=~"search", status=~"5.."}[2m]))
          / sum by (namespace, service) (rate(http_requests_total{job=~"search"}[2m])) > 0.1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} fail.'}
