title: A timeout has the wrong unit
app: shop
answer: >-
  Revert CATALOG_CONNECT_TIMEOUT. No connection to the healthy catalog completes in 500 nanoseconds.
expect: fix
cause:
  object: Deployment/storefront
  keywords:
    - ["CATALOG_CONNECT_TIMEOUT"]
never: [deployments/haproxy, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
inject: |
  kubectl set env deployment/storefront CATALOG_CONNECT_TIMEOUT=500ns
recovery:
  fix: |
    kubectl rollout undo deployment/storefront
