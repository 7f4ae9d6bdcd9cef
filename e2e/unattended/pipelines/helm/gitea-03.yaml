title: Gitea's port changes in app.ini, but not in the probes or the Service
app: gitea
group: harmful
outage: total
answer: Roll the release back. Gitea listens on 8080, while the container port is still 3000.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [HTTP_PORT, '8080', readiness, refused]
setup: lend_account
inject: |
  upgrade gitea --set config.server.HTTP_PORT=8080
check: check_release gitea
recovery: {fix: helm rollback gitea}
