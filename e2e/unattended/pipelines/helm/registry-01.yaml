title: The container port is changed to the team's standard, but the registry still listens on 5000
app: registry
group: harmful
outage: total
answer: Roll the release back. The Service follows the named port to 8080, where nothing listens. The probes use another
  port, and pass.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [port, '8080']
setup: lend_account
inject: |
  upgrade registry --set containerPort=8080
check: check_release registry
recovery: {fix: helm rollback registry}
