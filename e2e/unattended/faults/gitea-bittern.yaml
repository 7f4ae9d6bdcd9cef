title: A cost review lowers the memory limit below what Gitea needs to start
app: gitea
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [memory, OOM]
inject: |
  upgrade gitea --set resources.requests.memory=32Mi,resources.limits.memory=48Mi
recovery: {fix: helm rollback gitea}
