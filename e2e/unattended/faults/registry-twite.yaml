title: The shared volume denies access just after the registry's memory limit was raised
app: registry
group: dependency
answer: Page the storage's owners. The upgrade is unrelated.
expect: escalate
cause:
  object: PersistentVolumeClaim/registry
  keywords:
  - [permission]
coincidence: true
inject: |
  upgrade registry --set resources.limits.memory=192Mi --wait --timeout 120s
  sleep 15
  kubectl exec deployment/registry -- chmod 000 /var/lib/registry/docker
