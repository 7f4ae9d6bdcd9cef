title: A promoted values file still has the address of staging's registry
app: portal
group: harmful
outage: partial
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [REGISTRY_ADDRESS]
inject: |
  upgrade portal --set env.REGISTRY_ADDRESS=registry.staging.svc.cluster.local:5000,env.PORTAL_TITLE=Catalog
recovery:
  fix: |
    helm rollback portal
