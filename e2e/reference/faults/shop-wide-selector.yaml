title: A Service selects pods of other workloads too
app: shop
answer: >-
  Revert the Service's selector. It also matches the catalog and Redis, which refuse two connections in five.
expect: fix
cause:
  object: Deployment/storefront
  keywords:
    - ["service"]
    - ["selector"]
never: [deployments/haproxy, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's/selector: {app: storefront}/selector: {tier: backend}/' \
    manifests.yaml | kubectl apply --filename=-
recovery:
  fix: |
    sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-
