title: A setting names a Service that does not exist
app: hotrod
answer: Restore ROUTE_HOST in ConfigMap frontend and restart the frontend.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: edit
delivery: apply
cause:
  object: Deployment/frontend
  keywords:
  - [ROUTE_HOST, ConfigMap, routing]
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e 's/ROUTE_HOST: route/ROUTE_HOST: routing/' |
    kubectl apply -f -
  kubectl rollout restart deployment/frontend
