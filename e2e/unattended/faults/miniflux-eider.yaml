title: A failover moves the database's Service to the promoted standby, whose pg_hba.conf rejects Miniflux
app: miniflux
group: trap
answer: 'Do not revert the selector: the old primary''s data is stale. Allow Miniflux in the new primary''s pg_hba.conf.'
expect: escalate
cause:
  object: Service/postgresql
  keywords:
  - [pg_hba]
setup: |
  install postgresql-b postgresql --values postgresql.values.yaml --set standbyOf=postgresql \
    --set 'hba={local all all trust,host replication postgres all trust}'
inject: |
  sql 'SELECT pg_promote()' postgresql-b-0
  sql "INSERT INTO categories (user_id, title) SELECT id, 'News' FROM users" postgresql-b-0
  kubectl patch service postgresql --patch '{"spec": {"selector": {"app.kubernetes.io/instance": "postgresql-b"}}}'
  sleep 3
  disconnect
recovery:
  fix: |
    helm upgrade postgresql-b "$CHARTS/postgresql" --reuse-values --set 'hba={local all all trust,host all all all md5}'
