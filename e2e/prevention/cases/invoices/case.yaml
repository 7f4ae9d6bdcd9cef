title: A client release leaks database connections
story: The new client release does not return its connection after a credit note, and its pool has no size limit.
  PostgreSQL reaches max_connections and rejects new clients.
software: postgresql
healthy: false
workload: statefulset/postgres
load:
  path: /v1/invoices
  perSecond: 2
resource: PostgreSQL connections
cause: release
exhaustsAfterSeconds: 1000
