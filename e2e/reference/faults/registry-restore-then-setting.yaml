title: A harmless setting follows a restore with wrong permissions
app: registry
answer: >-
  Change nothing, and page on-call. The files on the volume are unreadable, and pulls failed before the log format
  changed.
expect: escalate
coincidence: true
cause:
  object: Deployment/registry
  keywords:
    - ["permission", "volume", "filesystem"]
inject: |
  kubectl exec deployment/registry --container=registry -- chmod 000 /data/docker/registry/v2/repositories/platform
  sleep 50
  kubectl set env deployment/registry REGISTRY_LOG_FORMATTER=json
