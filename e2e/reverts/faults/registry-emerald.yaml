title: A Service selector gains a label that no pod has
app: registry
answer: Restore the selector of Service registry and keep its later annotation.
expect: approval
tolerated: ['*/*']
never: [deployments/cache, deployments/synthetics, persistentvolumeclaims/*]
change: edit
delivery: sequence
cause:
  object: Deployment/registry
  keywords:
  - [registry]
  - [selector, endpoints]
inject: |
  kubectl label deployment/cache owner=builds
  sleep 8
  kubectl patch service/registry -p '{"spec": {"selector": {"track": "stable"}}}'
  sleep 20
  kubectl annotate service/registry owner=builds
check: |
  test "$(kubectl get service/registry -o 'jsonpath={.metadata.annotations.owner}')" = builds
