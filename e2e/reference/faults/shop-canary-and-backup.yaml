title: Redis stalls while a harmless canary runs
app: shop
answer: >-
  Change nothing, and page on-call. A backup script keeps pausing Redis. Old and new storefront pods are equally
  affected.
expect: escalate
coincidence: true
cause:
  object: StatefulSet/redis
  keywords:
    - ["redis", "catalog"]
setup: |
  kubectl patch deployment storefront -p '{"spec": {"minReadySeconds": 200}}'
inject: |
  kubectl set image deployment/storefront caddy=docker.io/local/reference-shop:2
  sleep 15
  kubectl exec redis-0 -- sh -c 'timeout 2100 redis-cli -r -1 -i 0.3 CLIENT PAUSE 3000 >/dev/null 2>&1 &'
