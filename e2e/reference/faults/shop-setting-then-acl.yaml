title: Redis revokes a permission two minutes after a harmless edit
app: shop
answer: >-
  Change nothing, and page on-call. An administrator revoked GET in Redis. The new cache header was served without
  errors until then.
expect: escalate
coincidence: true
cause:
  object: StatefulSet/redis
  keywords:
    - ["NOPERM", "permission", "redis"]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's/max-age=30/max-age=60/' \
    manifests.yaml | kubectl apply --filename=-
  kubectl rollout restart deployment/storefront
  sleep 130
  kubectl exec redis-0 -- redis-cli ACL SETUSER default -get
