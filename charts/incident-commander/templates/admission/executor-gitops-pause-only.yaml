{{- if include "incident-commander.hasGitOps" . }}
# Permission to patch an Application or a Kustomization is permission to deploy anything. This policy limits the executor to
# requesting a refresh, keeping its own records, pausing if gitOps.pause is set, and ending its own pause.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-gitops-pause-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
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
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:executor'
  variables:
    {{- range $name, $object := dict "before" "oldObject" "after" "object" }}
    # The maps that have a writable key, in the order of `writable`.
    - name: {{ $name }}
      expression: >-
        [dyn({{ $object }})
        {{- range list "metadata" "metadata.?labels" "metadata.?annotations" "spec" "spec.?syncPolicy" "spec.?syncPolicy.?automated" }},
        dyn(dyn({{ $object }}).?{{ . }}.orValue({}))
        {{- end }}]
    - name: {{ $name }}Runs
      expression: >-
        request.resource.resource == 'applications'
        ? 'automated' in variables.{{ $name }}[5] && variables.{{ $name }}[6].?enabled.orValue(true) != false
        : variables.{{ $name }}[4].?suspend.orValue(false) != true
    - name: {{ $name }}Record
      expression: variables.{{ $name }}[3][?'incidentcommander.io/pauses'].orValue('')
    {{- end }}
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
    {{- if not .Values.gitOps.pause }}
    - expression: size(variables.afterRecord) <= size(variables.beforeRecord)
      reason: Forbidden
      message: pausing is disabled; set the chart's value gitOps.pause
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-gitops-pause-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: executor-gitops-pause-only.incidentcommander.io
  validationActions: [Deny]
{{- end }}
