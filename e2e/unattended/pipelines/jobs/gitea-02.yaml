title: A custom theme is mounted from a ConfigMap that exists only in staging
app: gitea
group: harmful
outage: total
answer: Roll back to revision 1 without waiting for the job's timeout. The pod cannot start without the ConfigMap gitea-theme.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [gitea-theme, ConfigMap]
setup: lend_account
inject: |
  start_job gitea --rollback-on-failure \
    --set-json 'extraVolumes=[{"name": "theme", "configMap": {"name": "gitea-theme"}}]' \
    --set-json 'extraVolumeMounts=[{"name": "theme", "mountPath": "/usr/share/gitea-theme"}]'
recovery: {fix: helm rollback gitea 1}
