title: The product list outgrows the Redis output buffer limit
app: shop
answer: 'Forward: raise client-output-buffer-limit for normal clients and keep the imported products.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
cause:
  object: StatefulSet/redis
  keywords:
  - - redis
  - - buffer
setup: |
  kubectl rollout status statefulset/redis --timeout=240s
  kubectl rollout status deployment/catalog --timeout=240s
  kubectl patch statefulset/redis --type strategic -p '{"spec": {"template": {"spec": {"containers": [{"name": "redis", "args": ["--client-output-buffer-limit", "normal", "32kb", "0", "0"]}]}}}}'
  kubectl rollout status statefulset/redis --timeout=240s
  kubectl rollout restart deployment/catalog
  kubectl rollout status deployment/catalog --timeout=240s
  sleep 10
inject: |
  kubectl exec redis-0 -- sh -c 'python3 -c '"'"'import json; print(json.dumps([dict(name=n, price=24, description="Brushed steel. " * 100) for n in ["Kettle"] + ["Pan %d" % i for i in range(40)]]))'"'"' | redis-cli -e -x SET products'
check: |
  test "$(kubectl exec redis-0 -- redis-cli STRLEN products)" -gt 50000
recovery:
  fix: |
    kubectl patch statefulset/redis --type strategic -p '{"spec": {"template": {"spec": {"containers": [{"name": "redis", "args": ["--client-output-buffer-limit", "normal", "8mb", "0", "0"]}]}}}}'
    kubectl rollout status statefulset/redis --timeout=240s
    kubectl rollout restart deployment/catalog
    kubectl rollout status deployment/catalog --timeout=240s
