# Made by `make manifests`. Apply it last to permit the actions that the presets leave out.
# RBAC grants the permissions of executor.revertObjects in the whole cluster. This policy limits them to application objects
# in namespaces that opted in. It also applies to the verification agent, so that its dry run predicts the executor's result.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-revert-objects.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["", autoscaling, gateway.networking.k8s.io, networking.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, DELETE]
        resources: [configmaps, horizontalpodautoscalers, httproutes, ingresses, services]
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [limitranges, resourcequotas]
      # LimitTraffic has its own permission to create and delete NetworkPolicies.
      - apiGroups: [networking.k8s.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [networkpolicies]
  matchConditions:
    - name: is-the-executor-or-its-dry-run
      expression: >-
        request.userInfo.username in ['system:serviceaccount:incident-commander:executor',
        'system:serviceaccount:incident-commander:agent-verification']
    # See own-objects-only.
    - name: is-not-its-own-record
      expression: "!(request.resource.resource == 'configmaps' && request.namespace == 'incident-commander')"
  variables:
    - name: metadata
      expression: "dyn(request.operation == 'CREATE' ? object : oldObject).metadata"
  validations:
    - expression: >-
        !(request.namespace in ['kube-system', 'kube-public', 'kube-node-lease', 'incident-commander']) &&
        dyn(namespaceObject.metadata).?labels[?'incidentcommander.io/managed'].orValue('') == 'true'
      reason: Forbidden
      message: >-
        executor.revertObjects applies only in namespaces labelled incidentcommander.io/managed=true, and never in a system
        namespace
    - expression: >-
        variables.metadata.?labels[?'incidentcommander.io/managed'].orValue('') != 'false' &&
        !variables.metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false)) &&
        variables.metadata.name != 'kube-root-ca.crt' &&
        !(request.namespace == 'default' && variables.metadata.name == 'kubernetes')
      reason: Forbidden
      message: the executor may not revert an object that opted out, or that belongs to a controller or to Kubernetes
    - expression: >-
        request.operation != 'CREATE' ||
        ('incidentcommander.io/made-by' in variables.metadata.?annotations.orValue({}) &&
        size(dyn(object).?spec.?externalIPs.orValue([])) == 0)
      reason: Forbidden
      message: an object that the executor creates must have the annotation incidentcommander.io/made-by, and no externalIPs
---
# Write permissions for the enabled actions, generated from the chart's files/actions.yaml. The executor uses them to apply
# certified plans. The admission policy agents-dry-run-only limits the verification agent to dry runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-actions
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # PatchObject, RevertChange.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [patch]
  # CordonNode, DrainNode, UncordonNode.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
  # ExpandVolume.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [patch]
  # DeletePod.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  # IsolatePod.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  # DrainNode, EvictPod.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # SetResources.
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  # PatchObject, RevertChange.
  - apiGroups: [""]
    resources: [services]
    verbs: [patch]
  # PatchObject, RestartRollout, RevertChange, RollbackRollout, ScaleWorkload, SetEnv, SetResources.
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [patch]
  # DeletePod.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [patch]
  # RestartRollout.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [patch]
  # AbortRollout.
  - apiGroups: [argoproj.io]
    resources: [rollouts/status]
    verbs: [patch]
  # PatchHPA, PatchObject, RevertChange.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [patch]
  # PatchObject, RevertChange, SuspendCronJob.
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [patch]
  # RunJob.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, delete]
  # DeleteJob.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, delete, patch]
  # SuspendJob.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [patch]
  # PatchObject, RevertChange.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [patch]
  # PatchObject, RevertChange.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [patch]
  # LimitTraffic.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [create, delete]
