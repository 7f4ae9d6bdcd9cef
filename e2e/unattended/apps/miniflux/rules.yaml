groups:
  - name: miniflux
    rules:
      - alert: MinifluxHighErrorRatio
        expr: |
          sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total{code="5xx"}[5m]))
          / sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to Miniflux fail."
      - alert: MinifluxProbeFailed
        expr: probe_success{job="miniflux-probe"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The probe of {{ $labels.instance }} fails.
