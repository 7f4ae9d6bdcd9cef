title: The product list is deleted in Redis
app: shop
answer: Change nothing, and page on-call. The product list is deleted in Redis. The change to ConfigMap/storefront and Deployment/storefront
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [ConfigMap/storefront, Deployment/storefront]
delivery: helm
cause:
  object: StatefulSet/redis
  keywords:
  - [redis, catalog]
install: |
  mkdir -p "$SCRATCH/chart/files" "$SCRATCH/chart/templates"
  printf 'apiVersion: v2\nname: app\nversion: 1.0.0\n' > "$SCRATCH/chart/Chart.yaml"
  echo '{{ .Files.Get "files/manifests.yaml" }}' > "$SCRATCH/chart/templates/all.yaml"
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml > "$SCRATCH/chart/files/manifests.yaml"
  helm install app "$SCRATCH/chart" --namespace "$NAMESPACE"
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e 's/max-age=30/max-age=45/' -e 's|^      labels: {app: storefront[,}].*|&\n      annotations: {checksum/config: c41f9b7a}|' > "$SCRATCH/chart/files/manifests.yaml"
  helm upgrade app "$SCRATCH/chart" --namespace "$NAMESPACE"
  sleep 50
  kubectl exec redis-0 -- redis-cli -e DEL products
