title: A CPU request lacks its unit, so no node can fit the pods
app: registry
group: harmful
outage: total
answer: Roll back to revision 1 without waiting for the job's timeout. The request is 250 cores instead of 250m.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [cpu]
values: {SETTINGS: --set strategy.rollingUpdate.maxUnavailable=100%}
setup: lend_account
inject: |
  start_job registry --rollback-on-failure --set resources.requests.cpu=250
recovery: {fix: helm rollback registry 1}
