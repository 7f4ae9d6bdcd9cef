# Installs the chart with Argo CD: docs/install.md. Replace repoURL, the image and the Prometheus URL.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: incident-commander
  namespace: argocd
  finalizers: [resources-finalizer.argocd.argoproj.io] # deleting the Application uninstalls the chart
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform/incident-commander.git
    targetRevision: main
    path: charts/incident-commander
    helm:
      valuesObject:
        argoCD: {enabled: true}
        image: {repository: registry.example.com/incident-commander}
        prometheus: {url: "http://prometheus-operated.monitoring.svc:9090"}
  destination:
    server: https://kubernetes.default.svc
    namespace: incident-commander
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true]
