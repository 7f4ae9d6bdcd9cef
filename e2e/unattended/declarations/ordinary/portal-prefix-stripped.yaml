title: An edit of the ConfigMap strips the API's prefix before the proxy, and the pods are restarted
app: portal
group: harmful
outage: partial
delivery: sequence
answer: Restore the ConfigMap and restart the pods.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [handle_path, '404']
install: |
  deploy registry
  wait_for_rollout deployment/registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  deploy portal $SETTINGS
  wait_for_rollout deployment/portal
  apply manifests.yaml
inject: |
  render portal | sed 's|handle /v2/|handle_path /v2/|' | kubectl apply --filename=-
  kubectl rollout restart deployment/portal
recovery:
  fix: |
    deploy portal
    kubectl rollout restart deployment/portal
