replicaCount: 3
strategy: {type: RollingUpdate}
image: {repository: docker.io/local/reference-portal, tag: "1"}
# Annotations of the Deployment.
annotations: {}
podAnnotations: {}
extraObjects: []
resources:
  requests: {cpu: 5m, memory: 24Mi}
  limits: {memory: 128Mi}
env:
  PORTAL_TITLE: Images
  REGISTRY_ADDRESS: registry:5000
# Lines of the Caddyfile, which run before the portal's own routes.
directives: []
