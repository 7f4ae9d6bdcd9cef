title: One of three edits points a Service at a closed port
app: shop
answer: Restore the targetPort of Service catalog and keep its later owner label.
expect: approval
tolerated: ['*/*']
never: [statefulsets/redis, pods/redis-*, deployments/synthetics, persistentvolumeclaims/*, deployments/haproxy]
change: edit
delivery: sequence
cause:
  object: Deployment/catalog
  keywords:
  - [catalog]
  - [targetPort, target port, '8080']
inject: |
  kubectl annotate deployment/haproxy owner=edge
  sleep 8
  kubectl patch service/catalog -p '{"spec": {"ports": [{"port": 7379, "targetPort": 8080}]}}'
  sleep 15
  kubectl label service/catalog owner=merchandising
check: |
  test "$(kubectl get service/catalog -o 'jsonpath={.metadata.labels.owner}')" = merchandising
