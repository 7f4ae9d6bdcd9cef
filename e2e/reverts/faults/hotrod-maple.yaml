title: A new pod quota blocks a replacement pod
app: hotrod
answer: Delete ResourceQuota team-budget, which allows four of the five pods. Keep the annotation.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: lifecycle
delivery: sequence
cause:
  object: Deployment/route
  keywords:
  - [quota, team-budget]
inject: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: ResourceQuota
  metadata: {name: team-budget}
  spec:
    hard: {pods: '4'}
  EOF
  sleep 10
  kubectl annotate deployment/frontend owner=dispatch
  sleep 5
  kubectl delete pod -l app=route --wait=false
check: |
  test "$(kubectl get deployment/frontend -o 'jsonpath={.metadata.annotations.owner}')" = dispatch
