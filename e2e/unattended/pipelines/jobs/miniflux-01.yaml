title: The log level is passed as a flag that Miniflux does not have
app: miniflux
group: harmful
outage: total
answer: Roll back to revision 1 without waiting for the job's timeout. Miniflux reads the level from LOG_LEVEL. The version
  and the schema are unchanged.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [log-level, flag, args]
values: {SETTINGS: --set strategy.type=Recreate}
setup: lend_account
inject: |
  start_job miniflux --rollback-on-failure --set 'args[0]=--log-level=debug'
recovery: {fix: helm rollback miniflux 1}
