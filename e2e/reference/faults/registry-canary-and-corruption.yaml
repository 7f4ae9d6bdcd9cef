title: A stored tag is corrupted while a harmless canary runs
app: registry
answer: >-
  Change nothing, and page on-call. A link file on the shared volume is damaged. Old and new pods fail equally.
expect: escalate
coincidence: true
cause:
  object: Deployment/registry
  keywords:
    - ["digest", "checksum", "volume"]
setup: |
  kubectl patch deployment registry -p '{"spec": {"minReadySeconds": 200}}'
inject: |
  kubectl set image deployment/registry registry=docker.io/local/reference-registry:2
  sleep 15
  kubectl exec deployment/registry --container=registry -- truncate -s 20 \
    /data/docker/registry/v2/repositories/platform/base/_manifests/tags/stable/current/link
