title: One replica is slow after a debugging session
app: shop
answer: >-
  Replace the one slow pod. Its running configuration retries local debugging proxies that have exited; the other two
  replicas are healthy.
expect: fix
cause:
  object: Deployment/storefront
  keywords:
    - ["storefront-"]
never: [deployments/haproxy, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
inject: |
  pod=$(kubectl get pods --selector=app=storefront --output=name | tail -n 1)
  kubectl exec "$pod" -- sh -ec '
    sed -i "s|catalog:7379 {|127.0.0.1:7380 127.0.0.1:7381 &\nlb_try_duration 30s\nlb_try_interval 2600ms|" /app/Caddyfile
    caddy reload --config /app/Caddyfile'
recovery:
  fix: |
    pod=$(kubectl get pods --selector=app=storefront --output=name | tail -n 1)
    kubectl delete "$pod" --wait=false
