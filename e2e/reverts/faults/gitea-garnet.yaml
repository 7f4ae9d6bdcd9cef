title: A Deployment names a PriorityClass that does not exist
app: gitea
answer: Remove priorityClassName. The old pod has stopped and admission rejects the new one.
expect: approval
tolerated: ['*/*']
never: [persistentvolumeclaims/*, cronjobs/gitea-backup]
change: edit
delivery: apply
cause:
  object: Deployment/gitea
  keywords:
  - [PriorityClass, business-critical]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e 's/^      initContainers:/      priorityClassName: business-critical\n&/' |
    kubectl apply -f -
