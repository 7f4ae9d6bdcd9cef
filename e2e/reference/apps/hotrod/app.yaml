title: HotROD microservices with Jaeger
images: [hotrod]
requests:
  - {service: frontend, port: 8080, path: "/dispatch?customer=123", contains: Driver, seconds: 5}
traces: {service: jaeger, port: 16686}
