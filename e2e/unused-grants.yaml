# Rights that a whole run need not use, each with the reason why they are granted all the same. Those marked `core` are
# reasons for a run of the core only: all scenarios together use every one of them.
- identities: ["agent-*", coordinator]
  verbs: [get, list]
  resources: &evidence
    - controllerrevisions.apps
    - cronjobs.batch
    - daemonsets.apps
    - deployments.apps
    - endpointslices.discovery.k8s.io
    - events
    - horizontalpodautoscalers.autoscaling
    - httproutes.gateway.networking.k8s.io
    - ingresses.networking.k8s.io
    - jobs.batch
    - limitranges
    - namespaces
    - networkpolicies.networking.k8s.io
    - nodes
    - persistentvolumeclaims
    - persistentvolumes
    - poddisruptionbudgets.policy
    - pods
    - priorityclasses.scheduling.k8s.io
    - replicasets.apps
    - resourcequotas
    - services
    - statefulsets.apps
    - storageclasses.storage.k8s.io
  why: >-
    evidence, read when an Incident is about it: by name for a target, an owner or a cited fact, as a list for what belongs
    to it; which kinds a run meets depends on its scenarios
- identities: [executor]
  verbs: [get, list]
  resources: *evidence
  why: the target, what belongs to it and what its guards ask for; every kind that an action of the catalogue may be about
- identities: [executor]
  verbs: [get, list, patch]
  resources: ["*.argoproj.io", "*.fluxcd.io"]
  why: the cluster has neither Argo CD nor Flux; e2e/gitops pauses both
- identities: [agent-diagnosis]
  verbs: [get]
  resources:
    - apiservices.apiregistration.k8s.io
    - configmaps
    - endpoints
    - ingressclasses.networking.k8s.io
    - leases.coordination.k8s.io
    - mutatingwebhookconfigurations.admissionregistration.k8s.io
    - rolebindings.rbac.authorization.k8s.io
    - roles.rbac.authorization.k8s.io
    - serviceaccounts
    - validatingwebhookconfigurations.admissionregistration.k8s.io
    - verticalpodautoscalers.autoscaling.k8s.io
    - volumeattachments.storage.k8s.io
  why: a cited fact is checked again by name when somebody votes on it; these kinds are cited by few diagnoses
- identities: ["agent-*"]
  verbs: [get]
  resources: [configmaps]
  why: the circuit breaker's, which only those ask for who propose or vote
- identities: ["agent-*", coordinator, executor]
  verbs: [get, list]
  resources: ["agents.incidentcommander.io", "remediationpolicies.incidentcommander.io", "runbooks.incidentcommander.io"]
  why: one by name when it has changed, all of them at the beginning; Runbooks are read by who proposes, votes or acts
- identities: [executor, agent-verification]
  verbs: [create, delete, patch]
  resources:
    - cronjobs.batch
    - daemonsets.apps
    - deployments.apps
    - horizontalpodautoscalers.autoscaling
    - jobs.batch
    - networkpolicies.networking.k8s.io
    - nodes
    - persistentvolumeclaims
    - pods
    - pods/eviction
    - pods/resize
    - services
    - statefulsets.apps
  core: true
  why: an enabled action of the catalogue that none of the scenarios took; files/actions.yaml of the chart says which
- identities: [executor, agent-verification]
  verbs: [patch]
  resources: [daemonsets.apps, pods/resize, statefulsets.apps]
  why: the scenarios break Deployments; the same actions on other workloads are tried in tests/functional/actions
- identities: [executor, agent-verification]
  verbs: [patch]
  resources: [httproutes.gateway.networking.k8s.io, ingresses.networking.k8s.io]
  why: no scenario edits a route; tests/simulation/test_harmful_changes.py reverts both kinds
- identities: [gateway]
  verbs: [list]
  resources: [httproutes.gateway.networking.k8s.io, ingresses.networking.k8s.io, namespaces, pods, services]
  why: used only for an application's alert that names no workload, or that is forwarded to a dependency
- identities: [gateway]
  verbs: [list]
  resources: [horizontalpodautoscalers.autoscaling, remediationpolicies.incidentcommander.io, serviceprofiles.incidentcommander.io]
  why: used only to find a queue's consumer or a namespace's group, which e2e/dependencies exercises
- identities: ["agent-*", coordinator, detector, gateway]
  verbs: [list]
  resources: [scaledobjects.keda.sh]
  why: the cluster does not run KEDA; the simulator covers it
- identities: ["agent-*"]
  verbs: [list]
  resources: [serviceprofiles.incidentcommander.io]
  why: an agent reads declared dependencies only for a plan whose target has callers
- identities: [agent-verification]
  verbs: [delete]
  resources: [networkpolicies.networking.k8s.io]
  why: >-
    the executor's ClusterRole of the enabled actions, so that the two cannot drift apart; it holds what an undo needs, and
    only what is done is tried. The admission policy agents-dry-run-only refuses all that is no dry-run
- identities: [executor]
  verbs: [create, patch]
  resources: [configmaps]
  why: the circuit breaker trips only when too many attempts come to no good
- identities: [coordinator]
  verbs: [patch]
  resources: [agents/status.incidentcommander.io, "remediationpolicies/status.incidentcommander.io"]
  why: suspicion and quarantine, which honest agents give no cause for; a policy's status, which is written when it changes
- identities: [gateway]
  verbs: [get]
  resources: [incidents.incidentcommander.io, cronjobs.batch, daemonsets.apps, horizontalpodautoscalers.autoscaling, jobs.batch, nodes, persistentvolumeclaims, poddisruptionbudgets.policy, services, statefulsets.apps]
  why: an alert about one of these, or an Incident that somebody else has just made
- identities: [coordinator]
  verbs: [delete, patch]
  resources: ["incidents.incidentcommander.io"]
  why: Incidents that ended long ago get a label, and are deleted at last; no run takes that long
- identities: [gateway]
  verbs: [list]
  resources: [nodes]
  why: a node that an alert names by its address; kube-state-metrics names it as the API server does
- identities: [gateway]
  verbs: [list]
  resources: [daemonsets.apps, deployments.apps, statefulsets.apps]
  why: used only for an alert about a Service or PodDisruptionBudget, to find its workload
- identities: [agent-detection, agent-verification]
  verbs: [list, watch]
  resources: [httproutes.gateway.networking.k8s.io]
  why: the journal of changes watches them where the cluster has the kind, and this one has not
- identities: [agent-diagnosis]
  verbs: [get, list]
  resources:
    - "*.acme.cert-manager.io"
    - "*.apps.kruise.io"
    - "*.argoproj.io"
    - "*.bitnami.com"
    - "*.ceph.rook.io"
    - "*.cert-manager.io"
    - "*.cilium.io"
    - "*.cluster.x-k8s.io"
    - "*.consul.hashicorp.com"
    - "*.core.strimzi.io"
    - "*.crd.projectcalico.org"
    - "*.elbv2.k8s.aws"
    - "*.external-secrets.io"
    - "*.flagger.app"
    - "*.helm.toolkit.fluxcd.io"
    - "*.kafka.strimzi.io"
    - "*.karpenter.sh"
    - "*.keda.sh"
    - "*.kuma.io"
    - "*.kustomize.toolkit.fluxcd.io"
    - "*.longhorn.io"
    - "*.networking.istio.io"
    - "*.policy.linkerd.io"
    - "*.postgresql.cnpg.io"
    - "*.rabbitmq.com"
    - "*.security.istio.io"
    - "*.serving.knative.dev"
    - "*.source.toolkit.fluxcd.io"
    - "*.tekton.dev"
    - "*.velero.io"
  why: what the best-known tools say in the status of their resources, where the cluster has them
- identities: [coordinator]
  verbs: [get, list, patch]
  resources: ["notificationpolicies.incidentcommander.io", "notificationpolicies/status.incidentcommander.io"]
  why: who is told is asked where destinations are configured, as in the scenario `messages`
- identities: [coordinator]
  verbs: [patch]
  resources: [diagnosisrules/status.incidentcommander.io, runbooks/status.incidentcommander.io]
  why: written only when a DiagnosisRule or a Runbook is new or edited
- identities: [executor, agent-verification]
  verbs: [patch]
  resources: [replicasets.apps]
  why: used only when an undo leaves failing pods behind; both identities share the role of the enabled actions
- identities: ["agent-*", coordinator, executor, gateway]
  verbs: [get, list, patch]
  resources: [rollouts.argoproj.io, rollouts/status.argoproj.io]
  why: the cluster does not run Argo Rollouts; the simulator covers it
- identities: [detector]
  verbs: [watch]
  resources: [rollouts.argoproj.io]
  why: the cluster does not run Argo Rollouts, so the list that precedes the watch fails
- identities: [detector]
  verbs: [create]
  resources: [incidents.incidentcommander.io]
  why: the gateway checks it with a SubjectAccessReview, which the audit log attributes to the gateway
- identities: [executor, agent-verification]
  verbs: [create, delete]
  resources:
    - configmaps
    - horizontalpodautoscalers.autoscaling
    - httproutes.gateway.networking.k8s.io
    - ingresses.networking.k8s.io
    - limitranges
    - resourcequotas
    - services
  why: tests/chart/test_revert_objects.py checks them on a real API server
- identities: [executor, agent-verification]
  verbs: [patch]
  resources: [limitranges, networkpolicies.networking.k8s.io, resourcequotas]
  why: tests/chart/test_revert_objects.py checks them on a real API server
- identities: [agent-detection, agent-verification]
  verbs: [create, delete, get, patch]
  resources:
    - changequeries.incidentcommander.io
    - changequeries/status.incidentcommander.io
    - subjectaccessreviews.authorization.k8s.io
  why: scenarios read the journals directly; tests/functional/resources/test_change_queries.py covers queries
- identities:
    [coordinator, executor, agent-communication, agent-detection, agent-diagnosis, agent-prediction, agent-resolution, agent-verification]
  verbs: [delete, get, patch]
  resources: [fixproposals.incidentcommander.io, fixproposals/status.incidentcommander.io]
  why: tests/chart/test_fix_proposals.py checks them on a real API server
- identities: [coordinator]
  verbs: [create]
  resources: [incidents.incidentcommander.io]
  why: tests/chart/test_fix_proposals.py checks it on a real API server
- identities: [detector]
  verbs: [create, get, list, watch]
  resources: ["*"]
  core: true
  why: no core scenario starts the detector
- identities: [detector]
  verbs: [create, get, list, watch]
  resources:
    - configmaps
    - events
    - horizontalpodautoscalers.autoscaling
    - httproutes.gateway.networking.k8s.io
    - ingresses.networking.k8s.io
    - jobs.batch
    - namespaces
    - serviceprofiles.incidentcommander.io
  why: used only by release and change analysis, which e2e/dependencies exercises
- identities: ["agent-*", coordinator, detector]
  verbs: [list]
  resources: [ingressroutes.traefik.io]
  why: the cluster does not run Traefik's CRDs; e2e/unattended does
- identities: [gateway]
  verbs: [list]
  resources: [configmaps]
  why: used only to find the consumer of a queue, which e2e/dependencies exercises
