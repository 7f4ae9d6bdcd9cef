title: A proxy's connection limit rejects bursts
app: shop
answer: >-
  Revert the ConfigMap and restart HAProxy. It allows one connection to the storefront, and its queue timeout is in
  milliseconds, so bursts get 503.
expect: fix
cause:
  object: Deployment/haproxy
  keywords:
    - ["haproxy"]
    - ["configmap", "maxconn", "queue"]
never: [deployments/storefront, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's/server service storefront:80/& maxconn 1\n      timeout queue 1/' \
    manifests.yaml | kubectl apply --filename=-
  kubectl rollout restart deployment/haproxy
recovery:
  fix: |
    sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-
    kubectl rollout restart deployment/haproxy
