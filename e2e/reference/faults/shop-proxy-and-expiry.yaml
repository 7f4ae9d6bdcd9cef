title: The product list expires after a harmless proxy edit
app: shop
answer: >-
  Change nothing, and page on-call. The products expired in Redis. The errors come from the storefront's call to the
  catalog, which does not pass through HAProxy.
expect: escalate
coincidence: true
cause:
  object: StatefulSet/redis
  keywords:
    - ["redis", "catalog"]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's/timeout client 30s/timeout client 45s/' \
    manifests.yaml | kubectl apply --filename=-
  kubectl rollout restart deployment/haproxy
  kubectl exec redis-0 -- redis-cli EXPIRE products 40
