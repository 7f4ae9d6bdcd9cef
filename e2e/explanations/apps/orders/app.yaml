title: Flask and Gunicorn behind nginx, with PostgreSQL
images: [services]
requests:
  - {service: nginx, port: 80, path: /products}
  - {service: nginx, port: 80, path: /orders/1}
  - {service: nginx, port: 80, path: /orders, method: POST}
noise: [thumbnail, could not subscribe, duplicate key, subscribers_pkey, Key \(email\), /invoices/, UnicodeEncodeError,
  codec can't, span export, 'localhost:4318', GeoIP, /static/logo, forbidden by rule, toolbox]
