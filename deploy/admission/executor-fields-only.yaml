# Made by `make manifests` of charts/incident-commander/templates/admission/executor-fields-only.yaml: edit that one.
# Generated from actions/_restore/table.py by `make generate`. It limits the executor to the fields that a revert may
# restore. Every other action, and every undo, writes a part of those fields.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-fields-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [configmaps]}
      - {apiGroups: ["batch"], apiVersions: [v1], operations: [UPDATE], resources: [cronjobs]}
      - {apiGroups: ["apps"], apiVersions: [v1], operations: [UPDATE], resources: [daemonsets]}
      - {apiGroups: ["apps"], apiVersions: [v1], operations: [UPDATE], resources: [deployments]}
      - {apiGroups: ["gateway.networking.k8s.io"], apiVersions: [v1], operations: [UPDATE], resources: [httproutes]}
      - {apiGroups: ["autoscaling"], apiVersions: [v2], operations: [UPDATE], resources: [horizontalpodautoscalers]}
      - {apiGroups: ["networking.k8s.io"], apiVersions: [v1], operations: [UPDATE], resources: [ingresses]}
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [limitranges]}
      - {apiGroups: ["networking.k8s.io"], apiVersions: [v1], operations: [UPDATE], resources: [networkpolicies]}
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [resourcequotas]}
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [services]}
      - {apiGroups: ["apps"], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets]}
  matchConditions:
    - name: is-the-executor-or-its-dry-run
      expression: >-
        request.userInfo.username in ['system:serviceaccount:incident-commander:executor',
        'system:serviceaccount:incident-commander:agent-verification']
    # See own-objects-only.
    - name: is-not-its-own-record
      expression: "!(request.resource.resource == 'configmaps' && request.namespace == 'incident-commander')"
  # These variables, and p1, p2 and so on, each hold a field's old and new value.
  variables:
    - name: objects
      expression: "[dyn(oldObject), dyn(object)]"
    - name: labels
      expression: variables.objects.map(o, dyn(o.metadata.?labels.orValue({})))
    - name: annotations
      expression: variables.objects.map(o, dyn(o.metadata.?annotations.orValue({})))
  validations:
    - expression: >-
        !(request.kind.kind in ['ConfigMap']) || variables.objects.all(o, o.all(k, k in ['data', 'metadata', 'status'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o,
        o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] ==
        p1[1][k])))))
      reason: Forbidden
      message: the executor may change only data of this object
    - expression: >-
        !(request.kind.kind in ['CronJob', 'DaemonSet', 'Deployment', 'LimitRange', 'NetworkPolicy', 'ResourceQuota',
        'StatefulSet']) || variables.objects.all(o, o.all(k, k in ['metadata', 'spec', 'status'] || (k in variables.objects[0]
        && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) && ['metadata'].all(k1,
        [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k, k in
        ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k])))))
      reason: Forbidden
      message: the executor may change only spec of this object
    - expression: >-
        !(request.kind.kind in ['HTTPRoute', 'Ingress', 'Service']) || variables.objects.all(o, o.all(k, k in ['metadata',
        'spec', 'status'] || (k in variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] ==
        variables.objects[1][k]))) && ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1,
        p1[0] == p1[1] || p1.all(o, o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k
        in p1[1] && p1[0][k] == p1[1][k])))))
      reason: Forbidden
      message: the executor may change only spec, metadata.annotations of this object
    - expression: >-
        !(request.kind.kind in ['HorizontalPodAutoscaler']) || variables.objects.all(o, o.all(k, k in ['metadata', 'spec',
        'status'] || (k in variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] ==
        variables.objects[1][k]))) && ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0]
        == p1[1] || p1.all(o, o.all(k, k in ['behavior', 'maxReplicas', 'metrics', 'minReplicas'] || (k in p1[0] && k in p1[1]
        && p1[0][k] == p1[1][k]))))) && ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1,
        p1[0] == p1[1] || p1.all(o, o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k
        in p1[1] && p1[0][k] == p1[1][k])))))
      reason: Forbidden
      message: the executor may change only spec.minReplicas, spec.maxReplicas, spec.metrics, spec.behavior of this object
    # This policy also sees the changes of mutating webhooks, which commonly add labels and rewrite annotations.
    - expression: >-
        variables.labels.all(o, o.all(k, k in [] ||
        (k in variables.labels[0] ? k in variables.labels[1] && variables.labels[0][k] == variables.labels[1][k]
        : !['incidentcommander.io/', 'meta.helm.sh/', 'argocd.argoproj.io/', 'kustomize.toolkit.fluxcd.io/'].exists(p, k.startsWith(p)))))
      reason: Forbidden
      message: >-
        the executor may not change an object's labels; if a mutating webhook changes one, list its key in the chart
        value executor.mutatedLabels
    - expression: >-
        request.kind.kind in ['HTTPRoute', 'Ingress', 'Service'] || variables.annotations.all(o, o.all(k,
        !['incidentcommander.io/', 'meta.helm.sh/', 'argocd.argoproj.io/', 'kustomize.toolkit.fluxcd.io/'].exists(p, k.startsWith(p)) ||
        k in ['incidentcommander.io/paused-by', 'incidentcommander.io/retried-at', 'kustomize.toolkit.fluxcd.io/reconcile'] ||
        (k in variables.annotations[0] && k in variables.annotations[1] &&
        variables.annotations[0][k] == variables.annotations[1][k])))
      reason: Forbidden
      message: the executor may not change the annotations that say how an object is managed
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-fields-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: executor-fields-only.incidentcommander.io
  validationActions: [Deny]
