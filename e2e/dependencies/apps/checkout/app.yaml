title: A storefront that calls pricing in another namespace
images: [platform]
namespaces: [PRICING]
shared: [BYSTANDER]
requests:
  - {service: storefront, port: 80, path: /offer, contains: total}
