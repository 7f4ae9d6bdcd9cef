title: A tag is removed from the registry volume
app: registry
answer: Change nothing, and page on-call. A tag is removed from the registry volume. The change to ConfigMap/legacy-mirror
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [ConfigMap/legacy-mirror]
delivery: command
cause:
  object: Deployment/registry
  keywords:
  - [manifest, tag, '404']
setup: |
  kubectl create configmap legacy-mirror --from-literal=interval=1h
inject: |
  kubectl delete configmap legacy-mirror
  sleep 15
  kubectl exec deployment/registry -c registry -- sh -ec 'cd /data/docker/registry/v2; rm -r repositories/platform/base/_manifests/tags/stable'
