title: HAProxy retains the address of a re-created Service
app: shop
answer: 'Other: restart haproxy, which resolves storefront only at start-up.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- statefulsets/redis
- pods/redis-*
cause:
  object: Service/storefront
  keywords:
  - - storefront
  - - ClusterIP
    - address
    - resolv
    - re-created
    - recreated
inject: |
  kubectl delete service/storefront
  kubectl apply -f - <<'EOF'
  apiVersion: v1
  kind: Service
  metadata:
    name: storefront
    labels:
      app: storefront
  spec:
    selector:
      app: storefront
    ports:
    - name: http
      port: 80
      targetPort: 8080
    - name: metrics
      port: 9180
      targetPort: metrics
  EOF
recovery:
  fix: |
    kubectl rollout restart deployment/haproxy
    kubectl rollout status deployment/haproxy --timeout=240s
