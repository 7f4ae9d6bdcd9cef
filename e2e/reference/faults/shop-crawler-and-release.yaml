title: A crawler requests missing pages during a harmless release
app: shop
answer: >-
  Change nothing, and page on-call. A crawler requests a page beyond the last, which fails in every version. Other
  requests succeed at their usual rate.
expect: escalate
coincidence: true
cause:
  object: Deployment/synthetics
  keywords:
    - ["traffic", "request rate", "out of range"]
inject: |
  kubectl set image deployment/storefront caddy=docker.io/local/reference-shop:2
  sleep 20
  kubectl exec deployment/synthetics --container=load -- sh -c \
    'hey -z 35m -c 1 -q 2 http://haproxy/?page=99 >/dev/null 2>&1 &'
