title: A re-created Ingress matches only the API root
app: registry
answer: Restore pathType Prefix on Ingress images. Pulls return 404.
expect: approval
tolerated: ['*/*']
never: [deployments/cache, deployments/synthetics, persistentvolumeclaims/*]
change: edit
delivery: replace
cause:
  object: Deployment/traefik
  keywords:
  - [Ingress]
  - [images, pathType, Exact]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | awk -v object=Ingress/images '
    function emit() { if ((kind "/" name) == object) printf "---\n%s", doc; doc = name = "" }
    /^---$/ { emit(); next }
    /^kind:/ { kind = $2 }
    /^  name:/ && !name { name = $2 }
    { doc = doc $0 "\n" }
    END { emit() }' |
    sed -e 's/pathType: Prefix/pathType: Exact/' |
    kubectl replace --force -f -
