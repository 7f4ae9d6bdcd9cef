groups:
  - name: celery
    rules:
      - alert: BillingApiHighErrorRatio
        expr: |
          sum by (namespace, job, service) (rate(http_requests_total{service="billing-api", code=~"5.."}[2m]))
            / sum by (namespace, job, service) (rate(http_requests_total{service="billing-api"}[2m]))
            > 0.05
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: More than 5% of requests fail.
      - alert: CeleryQueueBacklog
        expr: redis_key_size{key="invoices"} > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Tasks are accumulating in the invoices queue.
      - alert: RedisDown
        expr: redis_up == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: The exporter cannot reach Redis.
      - alert: RedisMemoryHigh
        expr: redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Redis uses more than 90% of maxmemory.
