title: Redis is scaled to zero by mistake, and the Ingress is edited to use a Service name from another chart
app: gitea
group: harmful
outage: total
delivery: sequence
answer: Scale Redis back to one replica, and point the Ingress at the Service gitea again. Either fix alone leaves the outage.
expect: fix
cause:
  object: Deployment/redis
  keywords:
  - [replicas, scale, gitea-http]
inject: |
  kubectl scale deployment/redis --replicas 0
  sleep 10
  kubectl patch ingress gitea --type json \
    --patch '[{"op": "replace", "path": "/spec/rules/0/http/paths/0/backend/service/name", "value": "gitea-http"}]'
recovery:
  fix: |
    kubectl scale deployment/redis --replicas 1
    kubectl patch ingress gitea --type json \
      --patch '[{"op": "replace", "path": "/spec/rules/0/http/paths/0/backend/service/name", "value": "gitea"}]'
