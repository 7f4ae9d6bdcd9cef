title: Express at 200 log lines a second behind HAProxy, with a pricing service and Redis
images: [services]
requests:
  - {service: haproxy, port: 80, path: /shows/1}
  - {service: haproxy, port: 80, path: /holds, method: POST, count: 4}
noise: [missing translation, /wallet/, Invalid time value, jwt expired, swept row, partner webhook, analytics, exchange
    rate, certificate has expired, overcommit, toolbox]
