apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: "${RELEASE}"}
spec: {url: "${GIT_URL}", ref: {branch: main}, interval: 1m}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: "${RELEASE}"}
spec:
  sourceRef: {kind: GitRepository, name: "${RELEASE}"}
  path: ./rendered
  targetNamespace: ${NAMESPACE}
  interval: 1m
  prune: true
