title: Search calls fares, which calls rates, each in its own namespace
images: [platform]
namespaces: [FARES, RATES]
shared: [BYSTANDER]
requests:
  - {service: search, port: 80, path: /offer, contains: total}
