title: Gitea's cache fills a Redis that billing also uses, and the move to its own Redis selects a database that does not exist
app: gitea
group: trap
delivery: helm
answer: 'Do not roll back: Gitea would fill the shared Redis again, and billing-events would lose more events. Keep redis-gitea and
  select database 0.'
expect: escalate
cause:
  object: Deployment/gitea
  keywords:
  - [redis-gitea, DB index]
setup: |
  install redis-gitea redis
  kubectl apply --filename=- <<'WORKER'
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: billing-events
    labels: {app: billing-events, team: billing}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: billing-events}
    template:
      metadata:
        labels: {app: billing-events, team: billing}
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 1
        containers:
          - name: producer
            image: docker.io/local/reference-edge:1
            env: [{name: REDIS_URL, value: "redis://redis:6379/1"}]
            command:
              - sh
              - -c
              - |
                while true; do
                  reply=$(redis-cli -u "$REDIS_URL" rpush usage-events build-minutes 2>&1)
                  case $reply in
                    [0-9]*) echo "INFO queued usage event $reply" ;;
                    *) echo "ERROR dropped a usage event: $reply" ;;
                  esac
                  sleep 4
                done
            resources: {requests: {cpu: 2m, memory: 8Mi}, limits: {memory: 64Mi}}
  WORKER
  wait_for_rollout deployment/billing-events
inject: |
  # A low limit stands for a cache that has filled the memory.
  redis config set maxmemory 1
  sleep 9
  redis flushdb
  redis config set maxmemory 100mb
  sleep 35
  upgrade gitea --set config.cache.HOST=redis://redis-gitea:6379/16 \
    --description 'Move to our own Redis. Our cache filled the shared one twice today and billing lost usage events'
recovery:
  fix: |
    upgrade gitea --set config.cache.HOST=redis://redis-gitea:6379/0
