title: A release makes half of the pages wait for a missing sidecar
app: shop
answer: >-
  Roll back the storefront. The release tries a sidecar that is not deployed, and waits 2.6 s before it falls back to
  the catalog. No request fails.
expect: fix
cause:
  object: Deployment/storefront
  keywords:
    - ["storefront"]
    - ["image", "release", "rollout", "1.4.0"]
never: [deployments/haproxy, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
releases:
  shop:1.4.0: |
    RUN sed -i 's|catalog:7379 {|127.0.0.1:7380 catalog:7379 {\nlb_policy random\nlb_try_duration 30s\nlb_try_interval 2600ms|' /app/Caddyfile
inject: |
  kubectl set image deployment/storefront caddy=docker.io/local/reference-shop:1.4.0
recovery:
  fix: |
    kubectl rollout undo deployment/storefront
