title: A dependency's release reads an empty keyspace
app: shop
answer: >-
  Roll back the catalog, not the storefront that alerts. The new image selects Redis keyspace 1, which has no products.
expect: fix
cause:
  object: Deployment/catalog
  keywords:
    - ["catalog"]
    - ["image", "release", "rollout", "1.2.0"]
never: [deployments/haproxy, deployments/storefront, deployments/synthetics, statefulsets/redis, pods/redis-*]
releases:
  shop:1.2.0: |
    RUN sed -i 's/"database": 0/"database": 1/' /app/start-catalog
inject: |
  kubectl set image deployment/catalog webdis=docker.io/local/reference-shop:1.2.0
recovery:
  fix: |
    kubectl rollout undo deployment/catalog
