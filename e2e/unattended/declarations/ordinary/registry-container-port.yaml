title: The container port is changed to the company's standard, but the registry still listens on 5000
app: registry
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - ['8080', port]
inject: |
  upgrade registry --set containerPort=8080,resources.requests.memory=32Mi
recovery:
  fix: |
    helm rollback registry
