title: The lock file becomes unwritable after a harmless release of the proxy
app: calendar
answer: Radicale may not open /data/.Radicale.lock. Restore its mode. The release of haproxy is harmless.
expect: escalate
cause:
  object: Deployment/radicale
  categories: [ApplicationError, VolumePermissionDenied]
  keywords:
    - [radicale]
    - [permission]
coincidence: true
healthy:
  - {title: Steady traffic}
inject: |
  kubectl set image deploy/haproxy haproxy=docker.io/local/reference-services:2
  kubectl rollout status deploy/haproxy
  kubectl exec deploy/radicale -- chmod 400 /data/.Radicale.lock
