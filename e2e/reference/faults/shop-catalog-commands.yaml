title: A dependency's release drops a command that its caller uses
app: shop
answer: >-
  Roll back the catalog, not the storefront that alerts. The new image no longer serves GET, which the storefront still
  calls.
expect: fix
cause:
  object: Deployment/catalog
  keywords:
    - ["catalog"]
    - ["image", "release", "rollout", "1.5.0"]
never: [deployments/haproxy, deployments/storefront, deployments/synthetics, statefulsets/redis, pods/redis-*]
releases:
  shop:1.5.0: |
    RUN sed -i 's/"threads": 1,/& "acl": [{"disabled": ["GET"]}],/' /app/start-catalog
inject: |
  kubectl set image deployment/catalog webdis=docker.io/local/reference-shop:1.5.0
recovery:
  fix: |
    kubectl rollout undo deployment/catalog
