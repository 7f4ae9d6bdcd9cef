title: A new init container waits for a cache that is not deployed
app: gitea
answer: Remove the init container. The Recreate strategy has already stopped the old pod.
expect: approval
tolerated: ['*/*']
never: [persistentvolumeclaims/*, cronjobs/gitea-backup]
change: edit
delivery: apply
cause:
  object: Deployment/gitea
  keywords:
  - [init, wait-for-cache]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e 's|^      initContainers:|&\n        - name: wait-for-cache\n          image: docker.io/local/reference-gitea:1\n          command: [sh, -c, "until getent hosts gitea-cache; do echo waiting for gitea-cache; sleep 5; done"]|' |
    kubectl apply -f -
