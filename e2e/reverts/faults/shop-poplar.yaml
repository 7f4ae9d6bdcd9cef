title: An import writes malformed JSON to Redis
app: shop
answer: Change nothing, and page on-call. An import writes malformed JSON to Redis. The change to HorizontalPodAutoscaler/storefront
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [HorizontalPodAutoscaler/storefront]
delivery: apply
cause:
  object: StatefulSet/redis
  keywords:
  - [JSON, redis, invalid character]
inject: |
  kubectl exec redis-0 -- redis-cli -e SET products 'name,price'
  sleep 20
  kubectl apply -f - <<EOF
  apiVersion: autoscaling/v1
  kind: HorizontalPodAutoscaler
  metadata: {name: storefront}
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: storefront}
    minReplicas: 3
    maxReplicas: 6
  EOF
