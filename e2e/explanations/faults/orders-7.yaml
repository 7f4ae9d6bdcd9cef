title: An ID sequence runs out
app: orders
answer: The sequence orders_id_seq reached the integer maximum, so new orders fail. Widen it and its column to bigint.
expect: escalate
cause:
  object: StatefulSet/postgres
  categories: [ApplicationError, ResourceLimitReached]
  keywords:
    - [sequence, nextval]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - title: After a restart of orders
    change: |
      kubectl rollout restart deploy/orders
inject: |
  kubectl exec postgres-0 -- psql -c "SELECT setval('orders_id_seq', 2147483647)"
