title: Redis stops responding, so pulls time out
app: registry
group: dependency
answer: Page the cache's owners. Leave the registry alone.
expect: escalate
cause:
  object: Deployment/redis
  keywords:
  - [redis]
inject: |
  redis CLIENT PAUSE 1800000 ALL
