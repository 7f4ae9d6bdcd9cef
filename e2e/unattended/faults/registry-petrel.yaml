title: An upgrade without the values file replaces the volume with an emptyDir
app: registry
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [emptyDir, volume]
inject: |
  helm upgrade registry "$CHARTS/registry" --set resources.limits.memory=192Mi
recovery: {fix: helm rollback registry}
