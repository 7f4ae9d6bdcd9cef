title: A re-created Deployment passes an unknown flag
app: hotrod
answer: Restore the previous customer command. The new pod crashes and no old ReplicaSet remains.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: edit
delivery: replace
cause:
  object: Deployment/customer
  keywords:
  - [customer]
  - [flag, command, log-format]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | awk -v object=Deployment/customer '
    function emit() { if ((kind "/" name) == object) printf "---\n%s", doc; doc = name = "" }
    /^---$/ { emit(); next }
    /^kind:/ { kind = $2 }
    /^  name:/ && !name { name = $2 }
    { doc = doc $0 "\n" }
    END { emit() }' |
    sed -e 's/hotrod, customer/&, --log-format=json/' |
    kubectl replace --force -f -
