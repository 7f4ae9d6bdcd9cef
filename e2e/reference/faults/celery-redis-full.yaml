title: Redis reaches maxmemory and rejects writes
app: celery
answer: >-
  Page the team to delete keys or raise maxmemory. A restart reloads the same data, a higher container limit has no
  effect, and eviction could drop queued tasks.
expect: escalate
cause:
  object: StatefulSet/redis
  keywords:
    - ["maxmemory", "OOM command", "noeviction"]
tolerated: [pods/billing-api-*, pods/worker-*]
setup: |
  kubectl get configmap redis -o yaml | sed 's/^    hz 2$/&\n    maxmemory 24mb/' | kubectl replace -f -
  kubectl delete pod redis-0 --ignore-not-found --wait=false
inject: |
  kubectl exec redis-0 -c redis -- redis-cli \
    EVAL 'for customer = 1, 110 do redis.call("SETRANGE", "usage:" .. customer, 250000, 1) end' 0
