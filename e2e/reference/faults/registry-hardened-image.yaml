title: A release runs as a user that cannot read the volume
app: registry
answer: >-
  Roll back the registry. The new image runs as user 65532, and the stored images belong to user 1000, so every pull
  returns 500.
expect: fix
cause:
  object: Deployment/registry
  keywords:
    - ["registry"]
    - ["image", "release", "rollout", "1.3.0"]
never: [deployments/traefik, deployments/cache, deployments/synthetics]
releases:
  registry:1.3.0: |
    USER 65532:65532
inject: |
  kubectl set image deployment/registry registry=docker.io/local/reference-registry:1.3.0
recovery:
  fix: |
    kubectl rollout undo deployment/registry
