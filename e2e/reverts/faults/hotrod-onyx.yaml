title: A re-created LimitRange raises the minimum CPU request
app: hotrod
answer: Restore the minimum of LimitRange standard. The replacement driver pod requests only 5m.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: lifecycle
delivery: replace
cause:
  object: Deployment/driver
  keywords:
  - [LimitRange, minimum cpu]
setup: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: LimitRange
  metadata: {name: standard}
  spec:
    limits:
    - type: Container
      min: {cpu: 1m}
  EOF
inject: |
  kubectl replace --force -f - <<EOF
  apiVersion: v1
  kind: LimitRange
  metadata: {name: standard}
  spec:
    limits:
    - type: Container
      min: {cpu: 50m}
  EOF
  sleep 10
  kubectl delete pod -l app=driver --wait=false
