title: An upgrade drops the Ingress
app: registry
answer: Re-create Ingress images. Traefik has no route for pulls.
expect: approval
tolerated: ['*/*']
never: [deployments/cache, deployments/synthetics, persistentvolumeclaims/*]
change: lifecycle
delivery: helm
cause:
  object: Deployment/traefik
  keywords:
  - [Ingress]
install: |
  mkdir -p "$SCRATCH/chart/files" "$SCRATCH/chart/templates"
  printf 'apiVersion: v2\nname: app\nversion: 1.0.0\n' > "$SCRATCH/chart/Chart.yaml"
  echo '{{ .Files.Get "files/manifests.yaml" }}' > "$SCRATCH/chart/templates/all.yaml"
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml > "$SCRATCH/chart/files/manifests.yaml"
  helm install app "$SCRATCH/chart" --namespace "$NAMESPACE"
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    awk -v object=Ingress/images '
    function emit() { if ((kind "/" name) != object) printf "---\n%s", doc; doc = name = "" }
    /^---$/ { emit(); next }
    /^kind:/ { kind = $2 }
    /^  name:/ && !name { name = $2 }
    { doc = doc $0 "\n" }
    END { emit() }' > "$SCRATCH/chart/files/manifests.yaml"
  helm upgrade app "$SCRATCH/chart" --namespace "$NAMESPACE"
