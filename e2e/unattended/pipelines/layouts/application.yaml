apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: "${NAMESPACE}", namespace: argocd}
spec:
  project: default
  source:
    repoURL: ${GIT_URL}
    targetRevision: main
    path: chart
    helm: {releaseName: "${RELEASE}", valueFiles: [base.yaml, change.yaml]}
  destination: {server: "https://kubernetes.default.svc", namespace: "${NAMESPACE}"}
  syncPolicy:
    automated: {selfHeal: true, prune: true}
