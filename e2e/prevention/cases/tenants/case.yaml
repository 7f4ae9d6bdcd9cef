title: Connections per tenant warm up after a release
story: Each replica opens one connection per tenant on first use. The total approaches 72 of the 100 connections
  that PostgreSQL allows.
software: postgresql
healthy: true
workload: statefulset/postgres
load:
  path: /v1/tenants
  perSecond: 2
