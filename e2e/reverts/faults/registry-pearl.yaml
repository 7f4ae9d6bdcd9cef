title: Blobs are removed from the registry volume
app: registry
answer: Change nothing, and page on-call. Blobs are removed from the registry volume. The change to Ingress/team-images is
  harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Ingress/team-images]
delivery: apply
cause:
  object: Deployment/registry
  keywords:
  - [blob, manifest, '404']
inject: |
  kubectl exec deployment/registry -c registry -- sh -ec 'cd /data/docker/registry/v2; rm -r blobs/sha256'
  sleep 20
  kubectl apply -f - <<EOF
  apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: team-images}
  spec:
    rules:
    - http:
        paths:
        - path: /v2/team
          pathType: Prefix
          backend:
            service:
              name: registry
              port: {number: 5000}
  EOF
