title: A tag directory on the registry volume loses its permissions
app: registry
answer: Change nothing, and page on-call. A tag directory on the registry volume loses its permissions. The change to Deployment/traefik
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Deployment/traefik]
delivery: helm
cause:
  object: Deployment/registry
  keywords:
  - [permission, manifest]
install: |
  mkdir -p "$SCRATCH/chart/files" "$SCRATCH/chart/templates"
  printf 'apiVersion: v2\nname: app\nversion: 1.0.0\n' > "$SCRATCH/chart/Chart.yaml"
  echo '{{ .Files.Get "files/manifests.yaml" }}' > "$SCRATCH/chart/templates/all.yaml"
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml > "$SCRATCH/chart/files/manifests.yaml"
  helm install app "$SCRATCH/chart" --namespace "$NAMESPACE"
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e 's/statusCodes=400-599/statusCodes=300-599/' > "$SCRATCH/chart/files/manifests.yaml"
  helm upgrade app "$SCRATCH/chart" --namespace "$NAMESPACE"
  sleep 45
  kubectl exec deployment/registry -c registry -- sh -ec 'cd /data/docker/registry/v2; chmod 000 repositories/platform/base/_manifests/tags/stable'
