title: A node selector names a pool that this cluster does not have
app: gitea
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [nodeSelector, schedul]
inject: |
  upgrade gitea --set nodeSelector.pool=tools
recovery: {fix: helm rollback gitea}
