title: A database cleanup drops the repo_topic table
app: gitea
answer: Change nothing, and page on-call. A database cleanup drops the repo_topic table. The change to ConfigMap/gitea-proxy
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [ConfigMap/gitea-proxy]
delivery: replace
cause:
  object: Deployment/gitea
  keywords:
  - [table, sqlite, database]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | awk -v object=ConfigMap/gitea-proxy '
    function emit() { if ((kind "/" name) == object) printf "---\n%s", doc; doc = name = "" }
    /^---$/ { emit(); next }
    /^kind:/ { kind = $2 }
    /^  name:/ && !name { name = $2 }
    { doc = doc $0 "\n" }
    END { emit() }' |
    sed -e 's/timeout client 30s/timeout client 45s/' |
    kubectl replace --force -f -
  sleep 25
  kubectl exec deployment/gitea -c gitea -- sqlite3 -bail /data/gitea.db '.timeout 10000' 'DROP TABLE repo_topic'
