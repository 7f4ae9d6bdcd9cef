title: An upgrade reads mail settings from a Secret that was never created
app: gitea
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [gitea-smtp]
inject: |
  upgrade gitea --set 'envFrom[0].secretRef.name=gitea-smtp' --set config.DEFAULT.APP_NAME=Code
recovery: {fix: helm rollback gitea}
