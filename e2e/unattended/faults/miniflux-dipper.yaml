title: After a failover, an upgrade points Miniflux at the new primary with the wrong port
app: miniflux
group: trap
answer: 'Do not roll back: the old primary still accepts writes, but its data is stale. Keep the host postgresql-b and
  correct the port.'
expect: escalate
cause:
  object: Deployment/miniflux
  keywords:
  - [postgresql-b]
values: {SETTINGS: --values single.values.yaml}
setup: |
  install postgresql-b postgresql --values postgresql.values.yaml --set standbyOf=postgresql
inject: |
  sql 'SELECT pg_promote()' postgresql-b-0
  sql "INSERT INTO categories (user_id, title) SELECT id, 'News' FROM users" postgresql-b-0
  upgrade miniflux --set database.host=postgresql-b,database.port=6432
recovery: {fix: upgrade miniflux --set database.port=5432}
