title: A release fails for two visitors in five
app: shop
answer: >-
  Roll back the storefront. The release shows a banner to 40% of visitors, and the image lacks its template.
expect: fix
cause:
  object: Deployment/storefront
  keywords:
    - ["storefront"]
    - ["image", "release", "rollout", "1.6.0"]
never: [deployments/haproxy, deployments/catalog, deployments/synthetics, statefulsets/redis, pods/redis-*]
releases:
  shop:1.6.0: |
    RUN echo '{{ if lt (randInt 0 100) 40 }}{{ include "banner.html" }}{{ end }}' >> /app/index.html
inject: |
  kubectl set image deployment/storefront caddy=docker.io/local/reference-shop:1.6.0
recovery:
  fix: |
    kubectl rollout undo deployment/storefront
