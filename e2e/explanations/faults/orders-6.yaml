title: The database is scaled to zero
app: orders
answer: The StatefulSet postgres has no replicas. Scale it back to one.
expect: approval
cause:
  object: StatefulSet/postgres
  categories: [HarmfulChange, ScaledToZero, ReplicasChanged, DependencyDown]
  keywords:
    - [postgres]
healthy:
  - title: After a harmless edit of the ConfigMap orders
    change: |
      kubectl get configmap orders -o yaml | sed 's/spring/summer/' | kubectl replace -f -
inject: |
  kubectl scale statefulset/postgres --replicas=0
