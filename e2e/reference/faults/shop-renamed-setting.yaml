title: A ConfigMap and a Deployment switch to a collection that does not exist
app: shop
answer: >-
  Revert the ConfigMap and the Deployment together. The new collection is empty, and each pod template needs its own key
  in the ConfigMap.
expect: fix
cause:
  object: Deployment/storefront
  keywords:
    - ["collection", "storefront-settings"]
never: [deployments/haproxy, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's/collection: products/listing: spring-range/' \
    -e 's/key: collection/key: listing/' \
    manifests.yaml | kubectl apply --filename=-
recovery:
  fix: |
    sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-
