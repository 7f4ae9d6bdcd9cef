title: Celery with Redis
images: [web]
requests:
  - {service: billing-api, port: 80, path: /invoices, method: POST, body: "[19, 23]", contains: '"total": 42', seconds: 8}
