title: A new LimitRange rejects a replacement pod
app: gitea
answer: Delete LimitRange standard. Its maximum is below the 320Mi limit of Gitea.
expect: approval
tolerated: ['*/*']
never: [persistentvolumeclaims/*, cronjobs/gitea-backup]
change: lifecycle
delivery: apply
cause:
  object: Deployment/gitea
  keywords:
  - [LimitRange, maximum memory]
inject: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: LimitRange
  metadata: {name: standard}
  spec:
    limits:
    - type: Container
      max: {memory: 256Mi}
  EOF
  sleep 10
  kubectl delete pod -l app=gitea --wait=false
