groups:
  - name: documents
    rules:
      - alert: CeleryHighQueueLength
        expr: sum by (namespace, job, queue_name) (celery_queue_length) > 50
        for: 1m
        labels: {severity: warning}
        annotations: {summary: '{{ $value }} tasks are waiting in {{ $labels.queue_name }}.'}
      - alert: CeleryTaskHighFailRate
        expr: |
          sum by (namespace, job, name) (rate(celery_task_failed_total[5m]))
          / sum by (namespace, job, name) (rate(celery_task_received_total[5m])) > 0.05
        for: 1m
        labels: {severity: warning}
        annotations: {summary: 'More than 5 % of the tasks {{ $labels.name }} fail.'}
      - alert: DocumentsApiErrors
        expr: |
          sum by (namespace, service) (rate(http_requests_total{job=~"documents-api", status=~"5.."}[2m]))
          / sum by (namespace, service) (rate(http_requests_total{job=~"documents-api"}[2m])) > 0.1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} fail.'}
