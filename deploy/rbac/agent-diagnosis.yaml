# Made by `make manifests` of charts/incident-commander/templates/rbac/agent-diagnosis.yaml: edit that one.
# Additional read permissions for the diagnosis agent.
# Rules are sorted by API group and resource, each with its purpose.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-agent-diagnosis
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Detect missing ConfigMaps and keys, and discover an application's dependencies.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list]
  # Find Service backends when there are no EndpointSlices; check that a pod's ServiceAccount exists.
  - apiGroups: [""]
    resources: [endpoints, serviceaccounts]
    verbs: [get, list]
  # The last log lines are often the only record of why a container exited.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # Read custom resources that own a workload or that it depends on. To add API groups, grant them to the ServiceAccount
  # agent-diagnosis; the agent finds them through API discovery.
  - apiGroups: [acme.cert-manager.io, apps.kruise.io, argoproj.io, bitnami.com, ceph.rook.io, cert-manager.io, cilium.io, cluster.x-k8s.io, consul.hashicorp.com, core.strimzi.io, crd.projectcalico.org, elbv2.k8s.aws, external-secrets.io, flagger.app, helm.toolkit.fluxcd.io, kafka.strimzi.io, karpenter.sh, keda.sh, kuma.io, kustomize.toolkit.fluxcd.io, longhorn.io, networking.istio.io, policy.linkerd.io, postgresql.cnpg.io, rabbitmq.com, security.istio.io, serving.knative.dev, source.toolkit.fluxcd.io, tekton.dev, velero.io]
    resources: [analysisruns, applications, authorizationpolicies, backups, backupstoragelocations, canaries, cephclusters, certificaterequests, certificates, challenges, ciliumclusterwidenetworkpolicies, ciliumnetworkpolicies, clonesets, clusterissuers, clusters, clustersecretstores, configurations, daemonsets, destinationrules, externalsecrets, gitrepositories, globalnetworkpolicies, helmcharts, helmreleases, helmrepositories, issuers, kafkaconnectors, kafkaconnects, kafkas, kafkatopics, kustomizations, machines, meshtrafficpermissions, networkpolicies, nodeclaims, nodepools, ocirepositories, orders, peerauthentications, pipelineruns, rabbitmqclusters, revisions, rollouts, scaledjobs, scaledobjects, schedules, sealedsecrets, secretstores, serverauthorizations, serviceintentions, services, statefulsets, strimzipodsets, targetgroupbindings, trafficpermissions, virtualservices, volumes, workflows]
    verbs: [get, list]
  # Identify webhooks that reject objects or are unavailable.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [get, list]
  # Identify unavailable APIServices.
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    verbs: [get, list]
  # Identify autoscalers that set resource requests.
  - apiGroups: [autoscaling.k8s.io]
    resources: [verticalpodautoscalers]
    verbs: [get, list]
  # Heartbeats of nodes and control plane components.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list]
  # Attach the namespace's advice to a diagnosis.
  - apiGroups: [incidentcommander.io]
    resources: [diagnosisrules]
    verbs: [list]
  # Identify the controller of an Ingress.
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses]
    verbs: [get, list]
  # Check the permissions of a workload's ServiceAccount.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings, roles]
    verbs: [get, list]
  # Find the node that a volume is attached to.
  - apiGroups: [storage.k8s.io]
    resources: [volumeattachments]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-diagnosis-evidence
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent-diagnosis
subjects:
  - kind: ServiceAccount
    name: agent-diagnosis
    namespace: incident-commander
