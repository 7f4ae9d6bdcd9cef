groups:
  - name: django
    rules:
      - alert: DjangoHighErrorRatio
        expr: |
          sum by (namespace, job, service) (rate(django_http_responses_total_by_status_view_method_total{status=~"400|5.."}[2m]))
            / sum by (namespace, job, service) (rate(django_http_responses_total_by_status_view_method_total{view!~"health|prometheus-django-metrics"}[2m]))
            > 0.05
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: More than 5% of requests fail.
      - alert: DjangoNoTraffic
        expr: |
          sum by (namespace, job, service) (up{service="django"}) > 0
            unless sum by (namespace, job, service) (rate(django_http_responses_total_by_status_view_method_total{view!~"health|prometheus-django-metrics"}[90s])) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: Django is running but serves no user requests.
      - alert: DjangoInstanceDown
        expr: up{service="django"} == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A Django replica cannot be scraped.
      - alert: NginxDown
        expr: nginx_up == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: The exporter cannot reach nginx.
      - alert: PostgresqlDown
        expr: pg_up == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: The exporter cannot reach PostgreSQL.
