title: An upgrade drops a mounted ConfigMap
app: gitea
answer: Re-create ConfigMap gitea. The new pod cannot mount it.
expect: approval
tolerated: ['*/*']
never: [persistentvolumeclaims/*, cronjobs/gitea-backup]
change: lifecycle
delivery: helm
cause:
  object: Deployment/gitea
  keywords:
  - [ConfigMap]
  - [gitea]
install: |
  mkdir -p "$SCRATCH/chart/files" "$SCRATCH/chart/templates"
  printf 'apiVersion: v2\nname: app\nversion: 1.0.0\n' > "$SCRATCH/chart/Chart.yaml"
  echo '{{ .Files.Get "files/manifests.yaml" }}' > "$SCRATCH/chart/templates/all.yaml"
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml > "$SCRATCH/chart/files/manifests.yaml"
  helm install app "$SCRATCH/chart" --namespace "$NAMESPACE"
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    awk -v object=ConfigMap/gitea '
    function emit() { if ((kind "/" name) != object) printf "---\n%s", doc; doc = name = "" }
    /^---$/ { emit(); next }
    /^kind:/ { kind = $2 }
    /^  name:/ && !name { name = $2 }
    { doc = doc $0 "\n" }
    END { emit() }' > "$SCRATCH/chart/files/manifests.yaml"
  helm upgrade app "$SCRATCH/chart" --namespace "$NAMESPACE"
  sleep 5
  kubectl delete pod -l app=gitea --wait=false
