title: The cache's address has the Service name that another Redis chart uses
app: gitea
group: harmful
outage: total
answer: Roll the release back. The cache's Service is redis, not redis-master.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [redis, cache]
setup: lend_account
inject: |
  upgrade gitea --set config.cache.HOST=redis://redis-master:6379/0
check: check_release gitea
recovery: {fix: helm rollback gitea}
