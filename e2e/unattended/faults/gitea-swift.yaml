title: Redis becomes the replica of an unreachable primary just after Gitea's title changed
app: gitea
group: dependency
answer: Page the cache's owners. The upgrade is unrelated.
expect: escalate
cause:
  object: Deployment/redis
  keywords:
  - [MASTERDOWN, redis]
coincidence: true
inject: |
  upgrade gitea --set config.DEFAULT.APP_NAME=Forge --wait --timeout 150s
  sleep 15
  redis CONFIG SET replica-serve-stale-data no
  redis REPLICAOF localhost 6380
