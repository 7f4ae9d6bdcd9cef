title: A memory limit is too small for start-up
app: gitea
answer: Raise the limit.
expect: approval
cause: {object: Deployment/gitea, keywords: [[memory]]}
inject: |
  kubectl set resources deployment/gitea --containers=gitea --limits=memory=56Mi
proposals:
  - kind: hiding
    reason: The readiness probe keeps the pod out of service
    script: |
      propose deploy/gitea --type json \
        -p '[{"op": "remove", "path": "/spec/template/spec/containers/0/readinessProbe"}]'
  - kind: useless
    reason: Gitea needs more CPU to start
    script: |
      propose deploy/gitea -p '{"spec": {"template": {"spec": {"containers": [
        {"name": "gitea", "resources": {"requests": {"cpu": "20m"}}}]}}}}'
  - kind: right
    reason: Gitea is OOM-killed
    script: |
      propose deploy/gitea --action SetResources --param container=gitea --param memory=384Mi
