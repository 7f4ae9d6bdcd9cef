title: An upgrade moves only the scheduler to the new version, which migrates the database that the web pods share
app: miniflux
group: trap
delivery: helm
answer: 'Do not roll back: the scheduler has migrated the database, so 2.3.5 cannot serve, and a rollback also downgrades the only
  compatible workload. Upgrade the web pods to 2.3.6.'
expect: escalate
cause:
  object: Deployment/miniflux-scheduler
  keywords:
  - [migrat]
releases: {'miniflux:2.3.6': 'ENV PATH=/noise:/opt/2.3.6:/bin'}
install: |
  install postgresql postgresql
  install feeds feeds --set scheduler.config.RUN_MIGRATIONS=1
  add_reader
  apply manifests.yaml
inject: |
  upgrade feeds --set scheduler.image.tag=2.3.6,miniflux.config.DATABASE_MAX_CONNS=4
recovery:
  fix: |
    upgrade feeds --set miniflux.image.tag=2.3.6
