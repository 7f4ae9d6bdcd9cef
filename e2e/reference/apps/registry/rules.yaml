groups:
  - name: registry
    rules:
      - alert: TraefikServiceSuccessLow
        expr: |
          sum by (namespace, exported_service) (rate(traefik_service_requests_total{code=~"[23].."}[2m]))
          / sum by (namespace, exported_service) (rate(traefik_service_requests_total[2m])) < 0.9
        for: 1m
        labels: {severity: critical, owner: platform}
        annotations:
          summary: Only {{ $value | humanizePercentage }} of the requests to {{ $labels.exported_service }} succeed.
      - alert: registry_handler_5xx
        expr: sum by (namespace, service, handler) (increase(registry_http_requests_total{code=~"5.."}[2m])) > 15
        for: 1m
        labels: {severity: warning, owner: builds}
        annotations:
          summary: The {{ $labels.handler }} handler returns server errors.
      - alert: CanaryPull
        expr: avg_over_time(probe_success{instance=~".*/v2/.*"}[2m]) < 0.6
        for: 1m
        labels: {severity: critical, owner: builds}
        annotations:
          summary: The base image cannot be pulled.
      - record: pull_duration:burnrate2m
        expr: |
          1 - sum by (namespace) (rate(traefik_service_request_duration_seconds_bucket{le="1.2"}[2m]))
          / sum by (namespace) (rate(traefik_service_request_duration_seconds_count[2m]))
        labels: {slo: pull-latency, app: registry}
      - record: pull_duration:burnrate5m
        expr: |
          1 - sum by (namespace) (rate(traefik_service_request_duration_seconds_bucket{le="1.2"}[5m]))
          / sum by (namespace) (rate(traefik_service_request_duration_seconds_count[5m]))
        labels: {slo: pull-latency, app: registry}
      - alert: PullObjectiveAtRisk
        expr: pull_duration:burnrate2m > (14 * (1 - 0.99)) and pull_duration:burnrate5m > (14 * (1 - 0.99))
        for: 1m
        labels: {severity: critical, short: 2m, long: 5m}
        annotations:
          summary: Too many pulls take more than 1.2 s.
