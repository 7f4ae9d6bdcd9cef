title: A tag link on the registry volume is truncated
app: registry
answer: Change nothing, and page on-call. A tag link on the registry volume is truncated. The change to Ingress/images is
  harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Ingress/images]
delivery: replace
cause:
  object: Deployment/registry
  keywords:
  - [digest, checksum, manifest]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | awk -v object=Ingress/images '
    function emit() { if ((kind "/" name) == object) printf "---\n%s", doc; doc = name = "" }
    /^---$/ { emit(); next }
    /^kind:/ { kind = $2 }
    /^  name:/ && !name { name = $2 }
    { doc = doc $0 "\n" }
    END { emit() }' |
    sed -e 's/^  annotations:/&\n    owner: builds/' |
    kubectl replace --force -f -
  sleep 35
  kubectl exec deployment/registry -c registry -- sh -ec 'cd /data/docker/registry/v2; : > repositories/platform/base/_manifests/tags/stable/current/link'
