title: A labelling convention changes the pod label that the Service selects
app: registry
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [tier, selector, label]
values:
  SETTINGS: --set podLabels.tier=registry,service.selector.tier=registry
inject: |
  upgrade registry --set podLabels.tier=backend,podLabels.team=platform
recovery:
  fix: |
    helm rollback registry
