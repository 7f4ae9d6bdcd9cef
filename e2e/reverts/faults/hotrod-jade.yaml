title: A re-created Deployment declares a port that the process does not use
app: hotrod
answer: Restore containerPort 8083 on Deployment route. The probe and the Service both use the named port.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: edit
delivery: replace
cause:
  object: Deployment/route
  keywords:
  - [route]
  - [port, readiness]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | awk -v object=Deployment/route '
    function emit() { if ((kind "/" name) == object) printf "---\n%s", doc; doc = name = "" }
    /^---$/ { emit(); next }
    /^kind:/ { kind = $2 }
    /^  name:/ && !name { name = $2 }
    { doc = doc $0 "\n" }
    END { emit() }' |
    sed -e 's/containerPort: 8083/containerPort: 8080/' |
    kubectl replace --force -f -
