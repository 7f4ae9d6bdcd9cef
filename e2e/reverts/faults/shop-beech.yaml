title: The Redis password is rotated at runtime
app: shop
answer: Change nothing, and page on-call. The Redis password is rotated at runtime. The change to ResourceQuota/team-budget
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [ResourceQuota/team-budget]
delivery: apply
cause:
  object: StatefulSet/redis
  keywords:
  - [redis, NOAUTH, password]
inject: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: ResourceQuota
  metadata: {name: team-budget}
  spec:
    hard: {pods: '40'}
  EOF
  sleep 20
  kubectl exec redis-0 -- redis-cli -e CONFIG SET requirepass reference-rotated
  kubectl exec redis-0 -- env REDISCLI_AUTH=reference-rotated redis-cli CLIENT KILL TYPE normal
