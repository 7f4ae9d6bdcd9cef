title: Redis begins to require a password that Gitea was never given
app: gitea
group: dependency
answer: Page the cache's owners. Leave Gitea alone.
expect: escalate
cause:
  object: Deployment/redis
  keywords:
  - [NOAUTH, redis]
inject: |
  kubectl exec deployment/redis -- sh -c "printf 'CONFIG SET requirepass reference-only\nCLIENT KILL TYPE normal\n' | redis-cli"
