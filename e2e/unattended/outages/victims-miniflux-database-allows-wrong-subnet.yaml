title: PostgreSQL is limited to another cluster's subnet, which locks out both the web and the API deployments
app: miniflux
group: harmful
outage: total
delivery: helm
answer: Roll the database's release back. Leave both Miniflux releases alone.
expect: fix
cause:
  object: StatefulSet/postgresql
  keywords:
  - [pg_hba]
requests:
- {service: miniflux-api, port: 8080, path: /v1/me, headers: {X-Auth-Token: reference-only}, contains: username}
install: |
  install postgresql postgresql
  install miniflux miniflux --set replicaCount=1
  add_reader
  install miniflux-api miniflux --set replicaCount=1,migrationJob.enabled=false,config.DISABLE_SCHEDULER_SERVICE=1
  install haproxy haproxy
  apply manifests.yaml
inject: |
  upgrade postgresql --set 'hba={local all all trust,host all all 192.0.2.0/24 md5}'
recovery:
  fix: |
    helm rollback postgresql 1
