title: A new init container waits for Redis under the wrong name
app: registry
group: harmful
outage: total
answer: Restore the previous revision, and revert the commit. The Service is redis, so the wait for redis-primary never
  finishes.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [init container, initContainer, wait-for-redis, redis-primary]
delivery: argocd
install: |
  install redis redis
  install_from_git application registry "$(cat registry.values.yaml; echo 'strategy: {type: Recreate}')"
  kubectl exec deployment/registry -- seed /var/lib/registry
  apply manifests.yaml
inject: |
  commit registry '
  initContainers:
    - name: wait-for-redis
      image: docker.io/local/reference-edge:1
      command: [sh, -c, "until redis-cli -h redis-primary ping; do sleep 5; done"]'
check: check_next_commit registry
cleanup: remove_layout
recovery:
  fix: commit registry '{}'
