title: The database stops accepting connections just after Miniflux's log format changed
app: miniflux
group: dependency
answer: Page the database's owners. The upgrade is unrelated.
expect: escalate
cause:
  object: StatefulSet/postgresql
  keywords:
  - [connections]
coincidence: true
inject: |
  upgrade miniflux --set config.LOG_FORMAT=json --wait --timeout 120s
  sleep 15
  sql 'ALTER DATABASE miniflux CONNECTION LIMIT 0'
  disconnect
