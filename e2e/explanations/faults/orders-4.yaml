title: The database becomes read-only after a harmless release
app: orders
answer: PostgreSQL was set to read-only, so new orders fail. Reset default_transaction_read_only. The release is harmless.
expect: escalate
cause:
  object: StatefulSet/postgres
  categories: [ApplicationError, DatabaseReadOnly]
  keywords:
    - [read-only, readonly, read_only]
coincidence: true
healthy:
  - {title: Steady traffic}
inject: |
  kubectl set image deploy/orders orders=docker.io/local/reference-services:2
  kubectl rollout status deploy/orders
  kubectl exec postgres-0 -- psql -c "ALTER SYSTEM SET default_transaction_read_only = on" -c "SELECT pg_reload_conf()"
