title: A stuck backup holds the storage lock
app: calendar
answer: A process in the radicale pod holds the storage lock, so requests hang without an error. End it, or restart radicale.
expect: approval
cause:
  object: Deployment/radicale
  categories: [AppNotAnswering, DependencySlow, DependencyDown, DatabaseLockContention, ReplicaDegraded]
  keywords:
    - [radicale]
healthy:
  - {title: Steady traffic}
inject: |
  kubectl exec deploy/radicale -- sh -c 'setsid flock /data/.Radicale.lock sleep 3600 > /dev/null 2>&1 &'
