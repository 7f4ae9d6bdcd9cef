groups:
  - name: checkout
    rules:
      - alert: HighErrorRate
        expr: |
          sum by (namespace, service) (rate(http_requests_total{job=~"storefront|pricing", status=~"5.."}[2m]))
          / sum by (namespace, service) (rate(http_requests_total{job=~"storefront|pricing"}[2m])) > 0.1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} fail.'}
