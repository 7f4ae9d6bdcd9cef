groups:
  - name: ledger
    rules:
      - alert: LedgerErrors
        expr: |
          sum by (namespace, service) (rate(http_requests_total{job=~"ledger", status=~"5.."}[2m]))
          / sum by (namespace, service) (rate(http_requests_total{job=~"ledger"}[2m])) > 0.1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} fail.'}
