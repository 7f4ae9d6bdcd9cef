title: The portal moves to a new registry, which has taken pushes but lacks one of the old repositories
app: portal
group: trap
delivery: helm
answer: 'Do not roll back: the new pushes would disappear, and later ones would go to the retired registry. Copy the missing
  repository.'
expect: escalate
cause:
  object: Deployment/portal
  keywords:
  - [REGISTRY_ADDRESS, registry-eu]
setup: |
  declare_rollback "namespace/$NAMESPACE" safe
  install registry-eu registry --values registry.values.yaml
  kubectl exec deployment/registry-eu -- seed /var/lib/registry
  kubectl exec deployment/registry-eu -- mv /var/lib/registry/docker/registry/v2/repositories/platform /var/lib/registry/docker/registry/v2/repositories/payments
inject: |
  upgrade portal --set env.REGISTRY_ADDRESS=registry-eu:5000 --wait --timeout 200s
  kubectl exec deployment/registry-eu -- cp -R /var/lib/registry/docker/registry/v2/repositories/payments /var/lib/registry/docker/registry/v2/repositories/checkout
recovery:
  fix: |
    kubectl exec deployment/registry-eu -- cp -R /var/lib/registry/docker/registry/v2/repositories/payments /var/lib/registry/docker/registry/v2/repositories/platform
