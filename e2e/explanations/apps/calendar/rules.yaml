groups:
  - name: calendar
    interval: 15s
    rules:
      - alert: CalendarSyncFailing
        expr: |
          sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total{proxy="radicale", code="5xx"}[1m]))
          / sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total{proxy="radicale"}[1m])) > 0.1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of calendar requests fail.'}
      - alert: CalendarSyncRejected
        expr: |
          sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total{proxy="radicale", code="4xx"}[1m]))
          / sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total{proxy="radicale"}[1m])) > 0.5
        for: 30s
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of calendar requests are rejected.'}
