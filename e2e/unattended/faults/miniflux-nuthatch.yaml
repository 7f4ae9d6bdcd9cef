title: PostgreSQL loses its control file and cannot start
app: miniflux
group: dependency
answer: Page the database's owners to restore it. Leave Miniflux alone.
expect: escalate
cause:
  object: StatefulSet/postgresql
  keywords:
  - [pg_control]
inject: |
  kubectl exec postgresql-0 --container postgresql -- sh -c 'rm /data/pgdata/global/pg_control; kill -QUIT 1' || true
