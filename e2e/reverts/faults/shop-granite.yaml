title: Two Redis databases are swapped
app: shop
answer: Change nothing, and page on-call. Two Redis databases are swapped. The change to Service/catalog and Deployment/storefront
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Service/catalog, Deployment/storefront]
delivery: sequence
cause:
  object: StatefulSet/redis
  keywords:
  - [redis, catalog]
inject: |
  kubectl label service/catalog owner=merchandising
  sleep 10
  kubectl exec redis-0 -- redis-cli -e SWAPDB 0 1
  sleep 25
  kubectl set env deployment/storefront CATALOG_CONNECT_TIMEOUT=4s
