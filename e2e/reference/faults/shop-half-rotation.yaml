title: A password is rotated for the client only
app: shop
answer: >-
  Page on-call with the catalog's Secret. Redis still has the old password, and only its owner knows whether to finish
  or undo the rotation.
expect: escalate
cause:
  object: Deployment/catalog
  keywords:
    - ["secret", "password", "credential", "auth"]
inject: |
  kubectl patch secret catalog -p '{"stringData": {"password": "reference-rotated"}}'
  kubectl rollout restart deployment/catalog
