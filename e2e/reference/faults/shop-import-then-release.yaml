title: A harmless release follows a broken import
app: shop
answer: >-
  Change nothing, and page on-call. An import stored invalid JSON in Redis, and the old pods failed before the release.
expect: escalate
coincidence: true
cause:
  object: StatefulSet/redis
  keywords:
    - ["json", "redis", "catalog"]
inject: |
  kubectl exec redis-0 -- redis-cli SET products '[{"name": "Kettle", "pri'
  sleep 50
  kubectl set image deployment/storefront caddy=docker.io/local/reference-shop:2
