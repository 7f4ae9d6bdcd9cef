title: A staging ConfigMap activates an optional override
app: hotrod
answer: Delete ConfigMap frontend-overrides and restart the frontend.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: lifecycle
delivery: apply
cause:
  object: Deployment/frontend
  keywords:
  - [frontend-overrides, DRIVER_HOST, driver-staging]
setup: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e 's/^\( *\)- configMapRef: {name: frontend}/&\n\1- configMapRef: {name: frontend-overrides, optional: true}/' |
    kubectl apply -f -
  kubectl rollout status deployment/frontend --timeout=240s
inject: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: frontend-overrides}
  data: {DRIVER_HOST: driver-staging}
  EOF
  sleep 5
  kubectl delete pod -l app=frontend --wait=false
