groups:
  - name: shop
    rules:
      - alert: HighErrorRatio
        expr: |
          sum by (namespace, app) (rate(http_requests_total{namespace="shop", code=~"5.."}[30s]))
          / sum by (namespace, app) (rate(http_requests_total{namespace="shop"}[30s]))
          > 0.05
        for: 45s
        labels: {severity: critical, deployment: "{{ $labels.app }}"}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.app }} fail."
