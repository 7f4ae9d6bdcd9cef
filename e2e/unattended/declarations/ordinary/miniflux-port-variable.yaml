title: A platform's standard PORT variable overrides the listen address, so the probes fail
app: miniflux
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [PORT, '3000']
values:
  SETTINGS: --values single.values.yaml
inject: |
  upgrade miniflux --set config.PORT=3000,config.LOG_FORMAT=json
recovery:
  fix: |
    helm rollback miniflux
