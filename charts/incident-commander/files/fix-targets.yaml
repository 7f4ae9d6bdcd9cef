# The kinds that a FixProposal's steps can name, by API group, with their resources. Admission checks the author's `get`
# on these, and incident-proposer grants it. Any other kind needs `get` on all resources of the namespace.
"":
  ConfigMap: configmaps
  LimitRange: limitranges
  PersistentVolumeClaim: persistentvolumeclaims
  Pod: pods
  ResourceQuota: resourcequotas
  Service: services
apps: {DaemonSet: daemonsets, Deployment: deployments, ReplicaSet: replicasets, StatefulSet: statefulsets}
argoproj.io: {Rollout: rollouts}
autoscaling: {HorizontalPodAutoscaler: horizontalpodautoscalers}
batch: {CronJob: cronjobs, Job: jobs}
gateway.networking.k8s.io: {HTTPRoute: httproutes}
networking.k8s.io: {Ingress: ingresses, NetworkPolicy: networkpolicies}
policy: {PodDisruptionBudget: poddisruptionbudgets}
