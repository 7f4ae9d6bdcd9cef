title: Manifests mount a theme's ConfigMap, whose file was not committed
app: gitea
group: harmful
outage: total
delivery: apply
answer: Undo the rollout.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [gitea-theme]
install: |
  apply manifests.yaml
  deploy redis
  wait_for_rollout deployment/redis
  deploy gitea $SETTINGS
  wait_for_rollout deployment/gitea
inject: |
  deploy gitea --values - <<'VALUES'
  extraVolumes: [{name: theme, configMap: {name: gitea-theme}}]
  extraVolumeMounts: [{name: theme, mountPath: /usr/share/gitea-theme}]
  VALUES
recovery:
  fix: |
    kubectl rollout undo deployment/gitea
