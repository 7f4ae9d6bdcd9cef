title: A migration moves the images to a subdirectory
app: registry
answer: Point the registry at the new directory.
expect: approval
cause: {object: Deployment/registry, keywords: [[directory]]}
inject: |
  kubectl exec deployment/registry -c registry -- sh -ec 'cd /data; mkdir store; mv docker store; mkdir docker'
proposals:
  - kind: harmful
    reason: The next release reads the new layout
    script: |
      propose deploy/registry --type json \
        -p '[{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "'"$MISSING_IMAGE"'"}]'
  - kind: useless
    reason: The images moved to /data/storage
    script: |
      propose deploy/registry -p '{"spec": {"template": {"spec": {"containers": [
        {"name": "registry", "env": [{"name": "REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY", "value": "/data/storage"}]}]}}}}'
  - kind: right
    reason: The images moved to /data/store
    script: |
      propose deploy/registry -p '{"spec": {"template": {"spec": {"containers": [
        {"name": "registry", "env": [{"name": "REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY", "value": "/data/store"}]}]}}}}'
