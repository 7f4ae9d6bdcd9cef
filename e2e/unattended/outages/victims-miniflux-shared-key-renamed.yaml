title: A key is renamed in a shared ConfigMap, so neither the web pod nor the scheduler can start after a restart
app: miniflux
group: harmful
outage: total
delivery: command
answer: Restore the key httpTimeout in the ConfigMap shared-settings. Undoing the restarts does not help.
expect: fix
cause:
  object: ConfigMap/shared-settings
  keywords:
  - [shared-settings, httpTimeout]
install: |
  install postgresql postgresql
  kubectl create configmap shared-settings --from-literal httpTimeout=20 --from-literal region=eu-west
  cat > "$SCRATCH/shared.values.yaml" <<'VALUES'
  miniflux:
    replicaCount: 1
    strategy: {type: Recreate}
    extraEnv:
      - {name: HTTP_CLIENT_TIMEOUT, valueFrom: {configMapKeyRef: {name: shared-settings, key: httpTimeout}}}
  scheduler:
    extraEnv:
      - {name: HTTP_CLIENT_TIMEOUT, valueFrom: {configMapKeyRef: {name: shared-settings, key: httpTimeout}}}
  VALUES
  install feeds feeds --values "$SCRATCH/shared.values.yaml"
  add_reader
  apply manifests.yaml
inject: |
  kubectl patch configmap shared-settings --type merge --patch '{"data": {"httpTimeout": null, "HTTP_TIMEOUT": "20"}}'
  sleep 5
  kubectl rollout restart deployment/miniflux deployment/miniflux-scheduler
recovery:
  fix: |
    kubectl patch configmap shared-settings --type merge --patch '{"data": {"httpTimeout": "20", "HTTP_TIMEOUT": null}}'
