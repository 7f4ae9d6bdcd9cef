title: A tag is deleted two minutes after a harmless release
app: registry
answer: >-
  Change nothing, and page on-call. A clean-up deleted the tag from the volume. The new pods served it until then.
expect: escalate
coincidence: true
cause:
  object: Deployment/registry
  keywords:
    - ["manifest unknown", "tag", "404"]
inject: |
  kubectl set image deployment/registry registry=docker.io/local/reference-registry:2
  sleep 130
  kubectl exec deployment/registry --container=registry -- rm -r /data/docker/registry/v2/repositories/platform/base/_manifests/tags/stable
