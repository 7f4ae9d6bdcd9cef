# Routine operations for `make e2e-churn`, by application. None may open an Incident. They run in any order, and each
# `sleep` is the length of a disruption.
functions: |
  stamp=$(date +%s)
  release() { kubectl set env "$1" RELEASE="$stamp$2"; }
  settle() { kubectl rollout status "$1" --timeout=270s; }
  patch_pod() { kubectl patch "$1" -p "spec: {template: {metadata: {annotations: {release: '$stamp'}}, spec: $2}}"; }
  suspend_for() { kubectl scale "$2" --replicas=0; sleep "$1"; kubectl scale "$2" --replicas=1; }
  preempt() { kubectl delete pods "$@" --force --grace-period=0; }
  evict() {
    pod=$(kubectl get pods --selector="app=$1" --sort-by=.metadata.creationTimestamp -o jsonpath='{.items[-1].metadata.name}')
    for _ in $(seq 24); do  # Like `kubectl drain`, retry while a disruption budget refuses.
      printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}' "$pod" |
        kubectl create --raw "/api/v1/namespaces/$NAMESPACE/pods/$pod/eviction" -f - && return
      sleep 5
    done
    return 1
  }
apps:
  celery:
    recreate-release: release deployment/worker
    rolling-release: release deployment/billing-api
    scale-to-zero: suspend_for 60 deployment/worker
    scale-out-and-in: |
      kubectl scale deployment/worker --replicas=2
      settle deployment/worker
      kubectl scale deployment/worker --replicas=1
    forced-deletion: preempt --selector='app in (worker, billing-api)'
    eviction: evict redis
    configuration-change: |
      kubectl patch configmap celery -p "data: {FEATURE_SET: '$stamp'}"
      kubectl rollout restart deployment/billing-api deployment/worker
    crash-while-dependency-starts: |
      # /dev/shm outlives the container, so only a pod's first start exits when Redis is unavailable.
      kubectl scale statefulset/redis --replicas=0
      kubectl wait pod/redis-0 --for=delete --timeout=90s
      patch_pod deployment/worker '{containers: [{name: worker, command: [sh, -ec,
        "if mkdir /dev/shm/started; then timeout 3 redis-cli -h redis ping; fi; exec python3 -m celery --app=tasks worker $@", sh]}]}'
      sleep 35
      kubectl scale statefulset/redis --replicas=1
  django:
    rolling-release: release deployment/django
    superseded-release: release deployment/nginx; sleep 3; release deployment/nginx -hotfix
    paused-rollout: |
      release deployment/nginx
      kubectl rollout pause deployment/nginx
      sleep 60
      kubectl rollout resume deployment/nginx
    late-secret: |
      # A secrets operator creates the Secret shortly after the release that needs it.
      patch_pod deployment/nginx "{containers: [{name: nginx, envFrom: [{secretRef: {name: token-$stamp}}]}]}"
      sleep 10
      kubectl create secret generic "token-$stamp" --from-literal=TOKEN=example
    statefulset-restart: kubectl rollout restart statefulset/postgres
    forced-deletion: preempt --selector=app=nginx
    drain: |
      # `kubectl drain` would also evict the monitoring stack from the only node.
      node=$(kubectl get pod postgres-0 -o jsonpath='{.spec.nodeName}')
      trap 'kubectl uncordon "$node"' EXIT
      kubectl cordon "$node"
      for app in nginx django postgres; do evict $app; done
      sleep 30
    preview-environment: |
      kubectl create service clusterip preview --tcp=80:8080
      sleep 20
      kubectl create deployment preview --image=docker.io/local/reference-web:1 -- python3 -m http.server 8080
      settle deployment/preview
      sleep 30
      kubectl delete deployment preview
      sleep 40
      kubectl delete service preview
  etcd:
    statefulset-restart: kubectl rollout restart statefulset/etcd
    eviction: evict etcd
    forced-deletion: preempt etcd-1
    container-restart: kubectl exec etcd-0 -- sh -c '(sleep 1; kill 1) >/dev/null 2>&1 &'; sleep 10
    defragmentation: kubectl exec etcd-0 -- etcdctl defrag --command-timeout=30s
    retried-job: |
      kubectl create job "report-$stamp" --image=docker.io/local/reference-etcd:1 -- sh -c "[ \$(date +%s) -gt $((stamp + 20)) ]"
      kubectl wait "job/report-$stamp" --for=condition=Complete --timeout=180s
  gitea:
    recreate-release: release deployment/gitea
    slow-start: |
      patch_pod deployment/gitea '{containers: [{name: gitea,
        command: [sh, -c, "sleep 90; exec gitea web --config /etc/gitea/app.ini"],
        startupProbe: {tcpSocket: {port: http}, periodSeconds: 5, failureThreshold: 60}}]}'
      settle deployment/gitea
      kubectl rollout undo deployment/gitea
    waiting-init-container: |
      patch_pod deployment/gitea '{initContainers: [{name: wait, image: "docker.io/local/reference-gitea:1", command: [sleep, "75"]}]}'
      settle deployment/gitea
      kubectl rollout undo deployment/gitea
    scale-to-zero: suspend_for 60 deployment/gitea
    wait-for-capacity: |
      # The spot pool has no node for a minute, so the only replica's replacement is unschedulable.
      kubectl label nodes --all --overwrite "$NAMESPACE=spot"
      patch_pod deployment/gitea-proxy "{nodeSelector: {$NAMESPACE: spot}}"
      settle deployment/gitea-proxy
      kubectl label nodes --all "$NAMESPACE-"
      preempt --selector=app=gitea-proxy
      sleep 60
      kubectl label nodes --all "$NAMESPACE=spot"
    backup-job: |
      kubectl create job "backup-$stamp" --from=cronjob/gitea-backup
      kubectl wait "job/backup-$stamp" --for=condition=Complete --timeout=120s
