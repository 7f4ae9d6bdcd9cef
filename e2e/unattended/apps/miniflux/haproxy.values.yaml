backend: {service: miniflux, port: 8080}
