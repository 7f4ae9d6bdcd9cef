title: An upgrade prepares PostgreSQL for a standby and drops Miniflux from pg_hba.conf, and the standby now uses a replication slot
app: miniflux
group: trap
delivery: helm
answer: 'Do not roll back PostgreSQL: with a replication slot, it refuses to start at wal_level minimal, and the new standby loses its
  primary. Keep this revision and add the rule for Miniflux to pg_hba.conf.'
expect: escalate
cause:
  object: StatefulSet/postgresql
  keywords:
  - [pg_hba]
install: |
  install postgresql postgresql --set config.wal_level=minimal,config.max_wal_senders=0 \
    --set 'hba={local all all trust,host all all all md5}'
  install miniflux miniflux
  add_reader
  install haproxy haproxy
  apply manifests.yaml
inject: |
  upgrade postgresql --description 'Enable streaming replication for postgresql-b' \
    --set config.wal_level=replica,config.max_wal_senders=5,config.log_replication_commands=on \
    --set 'hba={local all all trust,host replication postgres all trust}'
  wait_for_rollout statefulset/postgresql
  # The port opens shortly before PostgreSQL accepts sessions.
  for attempt in 1 2 3 4 5 6 7 8; do
    if sql 'SELECT 1'; then break; fi
    sleep 3
  done
  sql "SELECT pg_create_physical_replication_slot('postgresql_b', true)"
  helm install postgresql-b "$CHARTS/postgresql" --values postgresql.values.yaml \
    --set standbyOf=postgresql,config.primary_slot_name=postgresql_b
recovery:
  fix: |
    upgrade postgresql --set 'hba={local all all trust,host replication postgres all trust,host all all all md5}'
