title: Django with nginx, PgBouncer and PostgreSQL
images: [web]
requests:
  - {service: nginx, port: 80, path: /pages/about/, contains: About us, seconds: 8}
  - {service: nginx, port: 80, path: /feedback/, method: POST, body: Useful page, contains: '"id"', seconds: 8}
