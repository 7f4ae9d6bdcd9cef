title: The registry's address has the metrics port instead of the API port
app: portal
group: harmful
outage: partial
answer: Roll the release back. The registry's API is on port 5000; port 5001 returns 404 for it.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [REGISTRY_ADDRESS, '5001']
setup: lend_account
inject: |
  upgrade portal --set env.REGISTRY_ADDRESS=registry:5001
check: check_release portal
recovery: {fix: helm rollback portal}
