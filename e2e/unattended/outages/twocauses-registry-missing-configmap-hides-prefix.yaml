title: A patch references a missing ConfigMap, which hides an earlier edit that puts the registry's API under a prefix
app: registry
group: harmful
outage: total
delivery: sequence
answer: Remove the reference to registry-proxy, and remove the prefix from the ConfigMap. After only the first fix, the pods are Ready and return 404.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [registry-proxy, prefix]
values: {SETTINGS: --set strategy.type=Recreate}
install: |
  deploy redis
  deploy registry $SETTINGS
  wait_for_rollout deployment/registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  apply manifests.yaml
inject: |
  # The registry reads its configuration only at startup, so this edit has no effect yet.
  deploy registry --show-only templates/configmap.yaml --set configData.http.prefix=/images/
  sleep 20
  kubectl patch deployment registry --patch '{"spec": {"template": {"spec": {"containers": [
    {"name": "registry", "envFrom": [{"configMapRef": {"name": "registry-proxy"}}]}]}}}}'
recovery:
  fix: |
    deploy registry --show-only templates/configmap.yaml
    kubectl patch deployment registry --type json --patch '[{"op": "remove", "path": "/spec/template/spec/containers/0/envFrom"}]'
