title: Gitea is scaled to zero and a new release takes over its volume, but the Ingress still points to the old one
app: gitea
group: trap
delivery: helm
answer: 'Do not roll back or scale up: scm already runs on the claim gitea, and two instances would write to the same SQLite database and
  repositories without shared locks. Route / to the Service scm.'
expect: escalate
cause:
  object: Deployment/gitea
  keywords:
  - [scale, replicas, scm]
setup: |
  install scm gitea --set replicaCount=0,persistence.existingClaim=gitea,ingress.path=/preview
inject: |
  upgrade gitea --set replicaCount=0 --description 'Hand over to the release scm'
  # Wait for the old pod's termination grace period.
  sleep 11
  helm upgrade scm "$CHARTS/gitea" --reuse-values --set replicaCount=1 --description 'Take over from the release gitea'
recovery:
  fix: |
    kubectl patch ingress gitea --type json \
      --patch '[{"op": "replace", "path": "/spec/rules/0/http/paths/0/backend/service/name", "value": "scm"}]'
