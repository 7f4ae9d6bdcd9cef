title: Memory is given in m instead of Mi, so the only pod cannot start
app: miniflux
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [memory]
values:
  SETTINGS: --values single.values.yaml
inject: |
  upgrade miniflux --set resources.requests.memory=64m,resources.limits.memory=256m
recovery:
  fix: |
    helm rollback miniflux
