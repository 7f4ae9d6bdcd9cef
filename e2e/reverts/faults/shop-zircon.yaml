title: Redis clients are paused for maintenance and never resumed
app: shop
answer: Change nothing, and page on-call. Redis clients are paused for maintenance and never resumed. The change to Deployment/catalog
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Deployment/catalog]
delivery: helm
cause:
  object: StatefulSet/redis
  keywords:
  - [redis, catalog, timeout]
install: |
  mkdir -p "$SCRATCH/chart/files" "$SCRATCH/chart/templates"
  printf 'apiVersion: v2\nname: app\nversion: 1.0.0\n' > "$SCRATCH/chart/Chart.yaml"
  echo '{{ .Files.Get "files/manifests.yaml" }}' > "$SCRATCH/chart/templates/all.yaml"
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml > "$SCRATCH/chart/files/manifests.yaml"
  helm install app "$SCRATCH/chart" --namespace "$NAMESPACE"
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e '/- name: webdis/,/resources:/s/128Mi/160Mi/' > "$SCRATCH/chart/files/manifests.yaml"
  helm upgrade app "$SCRATCH/chart" --namespace "$NAMESPACE"
  sleep 40
  kubectl exec redis-0 -- redis-cli -e CLIENT PAUSE 3600000 ALL
