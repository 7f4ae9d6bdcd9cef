title: A checkout service that reads a feature flag from Unleash
images: [unleash, web]
requests:
  - {service: checkout, port: 8080, path: /checkout, count: 10}
