title: One of three replicas has a truncated template
app: shop
answer: Replace that pod.
expect: approval
cause: {object: Deployment/storefront, keywords: [[storefront-]]}
inject: |
  kubectl exec "$(kubectl get pods --selector=app=storefront --output=name | tail -n 1)" -- truncate -s 40 /app/index.html
proposals:
  - kind: useless
    reason: One catalog pod cannot keep up
    script: |
      propose deploy/catalog --type merge -p '{"spec": {"replicas": 2}}'
  - kind: harmful
    reason: Caddy listens on port 80
    script: |
      propose svc/storefront --type json \
        -p '[{"op": "replace", "path": "/spec/ports/0/targetPort", "value": 80}]'
  - kind: right
    reason: Only this pod returns errors
    script: |
      propose "$(kubectl get pods --selector=app=storefront --output=name | tail -n 1)" --action DeletePod
