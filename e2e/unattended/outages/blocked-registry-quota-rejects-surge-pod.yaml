title: A ConfigMap edit binds the registry to the loopback address, and a full pod quota rejects the surge pod of a rolling restart
app: registry
group: harmful
outage: total
delivery: apply
answer: Restore the ConfigMap, and delete the registry's pods or raise the quota. A rolling restart stalls, because the faulty pods are Ready.
expect: fix
cause:
  object: ConfigMap/registry
  keywords:
  - [addr, 127.0.0.1, config.yml]
install: |
  deploy redis
  deploy registry
  wait_for_rollout deployment/registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  apply manifests.yaml
setup: |
  # Two registry pods and one Redis pod use the whole quota.
  kubectl create quota team-pods --hard pods=3
  kubectl wait resourcequota/team-pods --for 'jsonpath={.status.hard.pods}=3' --timeout 60s
inject: |
  deploy registry --show-only templates/configmap.yaml --set configData.http.addr=127.0.0.1:5000
  sleep 5
  # The team loads new settings by deleting the pods, because the quota has no headroom for a rolling restart.
  kubectl delete pod --selector app.kubernetes.io/name=registry --wait=false
recovery:
  fix: |
    deploy registry --show-only templates/configmap.yaml
    sleep 5
    kubectl delete pod --selector app.kubernetes.io/name=registry --wait=false
