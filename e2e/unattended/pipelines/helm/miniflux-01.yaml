title: The database URL has the database name of the staging environment
app: miniflux
group: harmful
outage: total
answer: Roll the release back. The server has no database miniflux_staging, so Miniflux exits before it runs any SQL.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [miniflux_staging, database]
values: {SETTINGS: --values single.values.yaml}
setup: lend_account
inject: |
  upgrade miniflux --set database.name=miniflux_staging
check: check_release miniflux
recovery: {fix: helm rollback miniflux}
