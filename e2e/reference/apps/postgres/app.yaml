title: PostgreSQL with its exporter
images: [web]
requests:
  - {service: postgres, port: 9187, path: /metrics, contains: pg_up 1, seconds: 20}
