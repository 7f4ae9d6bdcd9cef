# Made by `make manifests` of charts/incident-commander/templates/admission/executor-gitops-pause-only.yaml: edit that one.
# Permission to patch an Application or a Kustomization is permission to deploy anything. This policy limits the executor to
# requesting a refresh, keeping its own records, pausing if gitOps.pause is set, and ending its own pause.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-gitops-pause-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [argoproj.io, helm.toolkit.fluxcd.io, kustomize.toolkit.fluxcd.io, source.toolkit.fluxcd.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [applications, gitrepositories, helmreleases, kustomizations]
  matchConditions:
    - name: is-the-executor
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:executor'
  variables:
    # The maps that have a writable key, in the order of `writable`.
    - name: after
      expression: >-
        [dyn(object),
        dyn(dyn(object).?metadata.orValue({})),
        dyn(dyn(object).?metadata.?labels.orValue({})),
        dyn(dyn(object).?metadata.?annotations.orValue({})),
        dyn(dyn(object).?spec.orValue({})),
        dyn(dyn(object).?spec.?syncPolicy.orValue({})),
        dyn(dyn(object).?spec.?syncPolicy.?automated.orValue({}))]
    - name: afterRuns
      expression: >-
        request.resource.resource == 'applications'
        ? 'automated' in variables.after[5] && variables.after[6].?enabled.orValue(true) != false
        : variables.after[4].?suspend.orValue(false) != true
    - name: afterRecord
      expression: variables.after[3][?'incidentcommander.io/pauses'].orValue('')
    # The maps that have a writable key, in the order of `writable`.
    - name: before
      expression: >-
        [dyn(oldObject),
        dyn(dyn(oldObject).?metadata.orValue({})),
        dyn(dyn(oldObject).?metadata.?labels.orValue({})),
        dyn(dyn(oldObject).?metadata.?annotations.orValue({})),
        dyn(dyn(oldObject).?spec.orValue({})),
        dyn(dyn(oldObject).?spec.?syncPolicy.orValue({})),
        dyn(dyn(oldObject).?spec.?syncPolicy.?automated.orValue({}))]
    - name: beforeRuns
      expression: >-
        request.resource.resource == 'applications'
        ? 'automated' in variables.before[5] && variables.before[6].?enabled.orValue(true) != false
        : variables.before[4].?suspend.orValue(false) != true
    - name: beforeRecord
      expression: variables.before[3][?'incidentcommander.io/pauses'].orValue('')
    - name: writable
      expression: >-
        [['metadata', 'spec'], ['labels', 'annotations', 'generation', 'managedFields'], ['incidentcommander.io/paused'],
        ['incidentcommander.io/pauses', 'incidentcommander.io/last-healthy-revision', 'argocd.argoproj.io/refresh',
        'reconcile.fluxcd.io/requestedAt'], [request.resource.resource == 'helmreleases' ? 'suspend' : 'syncPolicy'],
        ['automated'], ['enabled']]
  validations:
    - expression: >-
        [0, 1, 2, 3, 4, 5, 6].all(i,
        variables.after[i].all(k, k in variables.writable[i] ||
        (k in variables.before[i] && variables.before[i][k] == variables.after[i][k])) &&
        variables.before[i].all(k, k in variables.writable[i] || k in variables.after[i])) &&
        ('automated' in variables.before[5]) == ('automated' in variables.after[5])
      reason: Forbidden
      message: the executor may only refresh, pause and resume a GitOps reconciler
    - expression: >-
        variables.beforeRuns ? variables.afterRuns || variables.afterRecord != ''
        : variables.beforeRecord != '' || (!variables.afterRuns && variables.afterRecord == '')
      reason: Forbidden
      message: the executor must record its own pause, and may not take over or end any other
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-gitops-pause-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: executor-gitops-pause-only.incidentcommander.io
  validationActions: [Deny]
