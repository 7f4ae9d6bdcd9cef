groups:
  - name: orders
    interval: 15s
    rules:
      - alert: OrdersFailing
        expr: |
          sum by (namespace, service) (rate(flask_http_request_total{job="orders", status=~"5.."}[1m]))
          / sum by (namespace, service) (rate(flask_http_request_total{job="orders"}[1m])) > 0.1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of the order API''s requests fail.'}
