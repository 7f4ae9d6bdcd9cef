title: The readiness probe gets the team's standard path, which Gitea does not serve
app: gitea
group: harmful
outage: total
answer: Roll back to revision 1 without waiting for the job's timeout. Gitea's health endpoint is /api/healthz.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [readiness, probe]
setup: lend_account
inject: |
  start_job gitea --wait --set readinessProbe.httpGet.path=/healthz
recovery: {fix: helm rollback gitea 1}
