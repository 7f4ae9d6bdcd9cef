title: An import changes a data type after a harmless proxy release
app: shop
answer: >-
  Change nothing, and page on-call. An import stored the products as a list. The errors come from the storefront's call
  to the catalog, which does not pass through HAProxy.
expect: escalate
coincidence: true
cause:
  object: StatefulSet/redis
  keywords:
    - ["WRONGTYPE", "redis", "catalog"]
inject: |
  kubectl set image deployment/haproxy haproxy=docker.io/local/reference-edge:2
  sleep 40
  kubectl exec redis-0 -- redis-cli RPUSH imported Kettle Teapot
  kubectl exec redis-0 -- redis-cli RENAME imported products
