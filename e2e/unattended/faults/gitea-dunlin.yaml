title: A workaround for a backup's file permissions runs Gitea as root, which it refuses
app: gitea
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [runAsUser, root]
inject: |
  upgrade gitea --set podSecurityContext.runAsUser=0,podSecurityContext.runAsGroup=0
recovery: {fix: helm rollback gitea}
