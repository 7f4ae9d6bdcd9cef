title: A patch adds a logging flag that Gitea does not have
app: gitea
group: harmful
outage: total
delivery: command
answer: Undo the rollout.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [log-level, flag]
inject: |
  kubectl patch deployment gitea --patch '{"spec": {"template": {"spec": {"containers": [{"name": "gitea", "args": ["--log-level=debug"]}]}}}}'
recovery:
  fix: |
    kubectl rollout undo deployment/gitea
