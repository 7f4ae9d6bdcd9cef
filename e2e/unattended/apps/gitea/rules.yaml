groups:
  - name: gitea
    rules:
      - alert: GiteaHighErrorRatio
        expr: |
          sum by (namespace, service) (rate(traefik_entrypoint_requests_total{entrypoint="web",code=~"5.."}[5m]))
          / sum by (namespace, service) (rate(traefik_entrypoint_requests_total{entrypoint="web"}[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to Gitea fail."
      - alert: GiteaProbeFailed
        expr: probe_success{job="gitea-probe"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The probe of {{ $labels.instance }} fails.
