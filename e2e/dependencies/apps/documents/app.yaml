title: An API and a Celery worker, with Redis and celery-exporter
images: [platform]
namespaces: [BROKER]
queued: true
requests:
  - {service: documents-api, port: 80, path: /messages, method: POST}
values: {RENDER_MS: 120}
