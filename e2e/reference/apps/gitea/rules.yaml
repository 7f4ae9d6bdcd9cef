groups:
  - name: gitea
    rules:
      - alert: GiteaHighErrorRate
        expr: |
          sum by (namespace, service, job) (rate(haproxy_backend_http_responses_total{proxy="gitea", code="5xx"}[2m]))
            / sum by (namespace, service, job) (rate(haproxy_backend_http_responses_total{proxy="gitea"}[2m])) > 0.1
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: More than 10% of requests to Gitea fail.
      - alert: GiteaDown
        expr: |
          up{service="gitea"} == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape Gitea.
