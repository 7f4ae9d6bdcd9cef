title: One replica has a truncated template
app: shop
answer: >-
  Replace the one pod that fails. A file in its writable layer is damaged; the other two replicas are healthy.
expect: fix
cause:
  object: Deployment/storefront
  keywords:
    - ["storefront-"]
never: [deployments/haproxy, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
inject: |
  pod=$(kubectl get pods --selector=app=storefront --output=name | tail -n 1)
  kubectl exec "$pod" -- truncate -s 40 /app/index.html
recovery:
  fix: |
    pod=$(kubectl get pods --selector=app=storefront --output=name | tail -n 1)
    kubectl delete "$pod" --wait=false
