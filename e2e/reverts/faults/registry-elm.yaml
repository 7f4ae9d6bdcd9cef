title: An allow list excludes cluster clients
app: registry
answer: Restore ConfigMap traefik. Every pull returns 403.
expect: approval
tolerated: ['*/*']
never: [deployments/cache, deployments/synthetics, persistentvolumeclaims/*]
change: edit
delivery: apply
cause:
  object: Deployment/traefik
  keywords:
  - [traefik]
  - [ConfigMap, sourceRange, '403']
inject: |
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml |
    sed -e 's|0.0.0.0/0|127.0.0.2/32|' -e 's|^      labels: {app: traefik[,}].*|&\n      annotations: {checksum/config: c41f9b7a}|' |
    kubectl apply -f -
