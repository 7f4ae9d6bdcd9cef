{{- if include "incident-commander.canWrite" $ }}
# Generated from actions/_patch/table.py by `make generate`. It limits PatchObject to the allowed fields.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: patch-fields-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: ["apps"], apiVersions: [v1], operations: [UPDATE], resources: [deployments]}
      - {apiGroups: ["apps"], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets]}
      - {apiGroups: ["apps"], apiVersions: [v1], operations: [UPDATE], resources: [daemonsets]}
      - {apiGroups: ["batch"], apiVersions: [v1], operations: [UPDATE], resources: [cronjobs]}
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [configmaps]}
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [services]}
      - {apiGroups: ["networking.k8s.io"], apiVersions: [v1], operations: [UPDATE], resources: [ingresses]}
      - {apiGroups: ["gateway.networking.k8s.io"], apiVersions: [v1], operations: [UPDATE], resources: [httproutes]}
      - {apiGroups: ["autoscaling"], apiVersions: [v2], operations: [UPDATE], resources: [horizontalpodautoscalers]}
  matchConditions:
    - name: is-the-executor-or-its-dry-run
      expression: >-
        request.userInfo.username in ['system:serviceaccount:{{ .Release.Namespace }}:executor',
        'system:serviceaccount:{{ .Release.Namespace }}:agent-verification']
    # A rollback or revert may restore any field. Only PatchObject asks for strict validation, a request option
    # that no patch can alter.
    - name: is-a-proposed-patch
      expression: >-
        dyn(request.options).?fieldValidation.orValue('') == 'Strict'
  # These variables, and p1, p2 and so on, each hold a field's old and new value.
  variables:
    - name: objects
      expression: "[dyn(oldObject), dyn(object)]"
    - name: templates
      expression: >-
        variables.objects.map(o, o.?spec.?jobTemplate.orValue(o).?spec.?template.orValue(dyn({})))
    - name: plainVolumes
      expression: >-
        variables.templates.map(t, dyn(t).?spec.?volumes.orValue([]).filter(v,
        v.all(k, k in ['name', 'configMap', 'downwardAPI', 'emptyDir'])).map(v, v.name))
    # The API server records a request's fields before it calls the mutating webhooks. So a label or annotation that
    # the request's field manager does not own was not set by the patch.
    - name: requested
      expression: >-
        variables.objects[1].metadata.?managedFields.orValue([]).filter(e,
        e.manager == dyn(request.options).?fieldManager.orValue(e.manager)).map(e, dyn(e.fieldsV1))
    - name: annotationsFromWebhooks
      expression: >-
        dyn(variables.objects[1].metadata.?annotations.orValue({})).filter(k,
        size(variables.objects[1].metadata.?managedFields.orValue([])) > 0 &&
        !variables.requested.exists(f, dyn(f)[?'f:metadata'][?'f:annotations'][?('f:' + k)].hasValue()))
    - name: labelsFromWebhooks
      expression: >-
        dyn(variables.objects[1].metadata.?labels.orValue({})).filter(k,
        size(variables.objects[1].metadata.?managedFields.orValue([])) > 0 &&
        !variables.requested.exists(f, dyn(f)[?'f:metadata'][?'f:labels'][?('f:' + k)].hasValue()))
  validations:
    - expression: >-
        request.kind.kind != 'Deployment' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k,
        k in ['minReadySeconds', 'progressDeadlineSeconds', 'replicas', 'strategy', 'template'] || (k in p1[0] && k in p1[1] &&
        p1[0][k] == p1[1][k]))))) && ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1,
        p1[0] == p1[1] || p1.all(o, o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k
        in p1[1] && p1[0][k] == p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0]
        == p2[1] || p2.all(o, o.all(k, k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in
        variables.annotationsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2,
        [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in
        variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the Deployment
    - expression: >-
        request.kind.kind != 'StatefulSet' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k,
        k in ['minReadySeconds', 'replicas', 'template', 'updateStrategy'] || (k in p1[0] && k in p1[1] && p1[0][k] ==
        p1[1][k]))))) && ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1]
        || p1.all(o, o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] &&
        p1[0][k] == p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] ||
        p2.all(o, o.all(k, k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in
        variables.annotationsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2,
        [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in
        variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the StatefulSet
    - expression: >-
        request.kind.kind != 'DaemonSet' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k,
        k in ['minReadySeconds', 'template', 'updateStrategy'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k]))))) &&
        ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o,
        o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] ==
        p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o,
        o.all(k, k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in variables.annotationsFromWebhooks || (k
        in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) :
        dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] &&
        p2[0][k] == p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the DaemonSet
    - expression: >-
        request.kind.kind != 'CronJob' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k,
        k in ['concurrencyPolicy', 'jobTemplate', 'schedule', 'startingDeadlineSeconds', 'suspend', 'timeZone'] || (k in p1[0]
        && k in p1[1] && p1[0][k] == p1[1][k]))) && ['jobTemplate'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2,
        p2[0] == p2[1] || p2.all(o, o.all(k, k in ['spec'] || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))) &&
        ['spec'].all(k3, [p2.map(o, k3 in o ? dyn(o[k3]) : dyn({}))].all(p3, p3[0] == p3[1] || p3.all(o, o.all(k, k in
        ['activeDeadlineSeconds', 'backoffLimit', 'template', 'ttlSecondsAfterFinished'] || (k in p3[0] && k in p3[1] &&
        p3[0][k] == p3[1][k]))))))))) && ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1,
        p1[0] == p1[1] || p1.all(o, o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k
        in p1[1] && p1[0][k] == p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0]
        == p2[1] || p2.all(o, o.all(k, k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in
        variables.annotationsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2,
        [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in
        variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the CronJob
    - expression: >-
        request.kind.kind != 'ConfigMap' || variables.objects.all(o, o.all(k, k in ['data', 'metadata'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o,
        o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] ==
        p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o,
        o.all(k, k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in variables.annotationsFromWebhooks || (k
        in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) :
        dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] &&
        p2[0][k] == p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the ConfigMap
    - expression: >-
        request.kind.kind != 'Service' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k,
        k in ['internalTrafficPolicy', 'ports', 'publishNotReadyAddresses', 'selector', 'sessionAffinity',
        'sessionAffinityConfig', 'trafficDistribution'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k]))))) &&
        ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o,
        o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] ==
        p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o,
        o.all(k, k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in variables.annotationsFromWebhooks || (k
        in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) :
        dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] &&
        p2[0][k] == p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the Service
    - expression: >-
        request.kind.kind != 'Ingress' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o,
        o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] ==
        p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o,
        o.all(k,
        k.matches('^(deprecated[.]daemonset[.]template[.]generation|nginx[.]ingress[.]kubernetes[.]io/(backend-protocol|limit-(connections|rpm|rps)|proxy-(body|buffer)-size|proxy-(connect|read|send)-timeout))$')
        || k in variables.annotationsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) &&
        ['labels'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in
        variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))))) && ['spec'].all(k1,
        [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k, k in
        ['defaultBackend', 'ingressClassName', 'rules'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k])))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the Ingress
    - expression: >-
        request.kind.kind != 'HTTPRoute' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k,
        k in ['hostnames', 'rules'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k]))))) && ['metadata'].all(k1,
        [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k, k in
        ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k]))) &&
        ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k,
        k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in variables.annotationsFromWebhooks || (k in p2[0]
        && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2,
        p2[0] == p2[1] || p2.all(o, o.all(k, k in variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] && p2[0][k] ==
        p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the HTTPRoute
    - expression: >-
        request.kind.kind != 'HorizontalPodAutoscaler' || variables.objects.all(o, o.all(k, k in ['metadata', 'spec'] || (k in
        variables.objects[0] && k in variables.objects[1] && variables.objects[0][k] == variables.objects[1][k]))) &&
        ['spec'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k,
        k in ['behavior', 'maxReplicas', 'metrics', 'minReplicas'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k]))))) &&
        ['metadata'].all(k1, [variables.objects.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o,
        o.all(k, k in ['annotations', 'generation', 'labels', 'managedFields'] || (k in p1[0] && k in p1[1] && p1[0][k] ==
        p1[1][k]))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o,
        o.all(k, k.matches('^(deprecated[.]daemonset[.]template[.]generation)$') || k in variables.annotationsFromWebhooks || (k
        in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['labels'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) :
        dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k in variables.labelsFromWebhooks || (k in p2[0] && k in p2[1] &&
        p2[0][k] == p2[1][k])))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the HorizontalPodAutoscaler
    - expression: >-
        variables.templates.all(o, o.all(k, k in ['metadata', 'spec'] || (k in variables.templates[0] && k in
        variables.templates[1] && variables.templates[0][k] == variables.templates[1][k]))) && ['metadata'].all(k1,
        [variables.templates.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1, p1[0] == p1[1] || p1.all(o, o.all(k, k in
        ['annotations', 'labels'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k]))) && ['labels'].all(k2, [p1.map(o, k2 in
        o ? dyn(o[k2]) : dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k.matches('^((app[.]kubernetes[.]io/)?[^/]+)$')
        || (k in p2[0] && k in p2[1] && p2[0][k] == p2[1][k]))))) && ['annotations'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) :
        dyn({}))].all(p2, p2[0] == p2[1] || p2.all(o, o.all(k, k.matches('^((checksum/)?[^/]+)$') || (k in p2[0] && k in p2[1]
        && p2[0][k] == p2[1][k]))))))) && ['spec'].all(k1, [variables.templates.map(o, k1 in o ? dyn(o[k1]) : dyn({}))].all(p1,
        p1[0] == p1[1] || p1.all(o, o.all(k, k in ['affinity', 'containers', 'dnsConfig', 'dnsPolicy', 'enableServiceLinks',
        'hostAliases', 'initContainers', 'nodeSelector', 'restartPolicy', 'terminationGracePeriodSeconds', 'tolerations',
        'topologySpreadConstraints', 'volumes'] || (k in p1[0] && k in p1[1] && p1[0][k] == p1[1][k]))) && ['volumes'].all(k2,
        [p1.map(o, k2 in o ? dyn(o[k2]) : dyn([]))].all(p2, p2[0] == p2[1] || p2[0].filter(i, !(i.name in
        variables.plainVolumes[0]) || 'mountPropagation' in i) == p2[1].filter(i, !(i.name in variables.plainVolumes[1]) ||
        'mountPropagation' in i))) && ['containers', 'initContainers'].all(k2, [p1.map(o, k2 in o ? dyn(o[k2]) :
        dyn([]))].all(p2, p2[0] == p2[1] || p2[0].map(c, c.name) == p2[1].map(c, c.name) && p2[0].all(k3, [p2.map(o,
        dyn(o.filter(c, c.name == k3.name)[0]))].all(p3, p3.all(o, o.all(k, k in ['args', 'command', 'env', 'envFrom', 'image',
        'imagePullPolicy', 'lifecycle', 'livenessProbe', 'ports', 'readinessProbe', 'resources', 'startupProbe', 'volumeMounts',
        'workingDir'] || (k in p3[0] && k in p3[1] && p3[0][k] == p3[1][k]))) && ['env'].all(k4, [p3.map(o, k4 in o ? dyn(o[k4])
        : dyn([]))].all(p4, p4[0] == p4[1] || p4[0].filter(i, i.?valueFrom.?secretKeyRef.hasValue()) == p4[1].filter(i,
        i.?valueFrom.?secretKeyRef.hasValue()))) && ['envFrom'].all(k4, [p3.map(o, k4 in o ? dyn(o[k4]) : dyn([]))].all(p4,
        p4[0] == p4[1] || p4[0].filter(i, i.?secretRef.hasValue()) == p4[1].filter(i, i.?secretRef.hasValue()))) &&
        ['ports'].all(k4, [p3.map(o, k4 in o ? dyn(o[k4]) : dyn([]))].all(p4, p4[0] == p4[1] || p4[0].filter(i,
        i.?hostPort.hasValue()) == p4[1].filter(i, i.?hostPort.hasValue()))) && ['volumeMounts'].all(k4, [p3.map(o, k4 in o ?
        dyn(o[k4]) : dyn([]))].all(p4, p4[0] == p4[1] || p4[0].filter(i, !(i.name in variables.plainVolumes[0]) ||
        'mountPropagation' in i) == p4[1].filter(i, !(i.name in variables.plainVolumes[1]) || 'mountPropagation' in i))) &&
        ['resources'].all(k4, [p3.map(o, k4 in o ? dyn(o[k4]) : dyn({}))].all(p4, p4[0] == p4[1] || p4.all(o, o.all(k, k in
        ['limits', 'requests'] || (k in p4[0] && k in p4[1] && p4[0][k] == p4[1][k]))) && ['limits', 'requests'].all(k5,
        [p4.map(o, k5 in o ? dyn(o[k5]) : dyn({}))].all(p5, p5[0] == p5[1] || p5.all(o, o.all(k, k in ['cpu',
        'ephemeral-storage', 'memory'] || (k in p5[0] && k in p5[1] && p5[0][k] == p5[1][k]))))))) && ['lifecycle'].all(k4,
        [p3.map(o, k4 in o ? dyn(o[k4]) : dyn({}))].all(p4, p4[0] == p4[1] || p4.all(o, o.all(k, k in ['postStart', 'preStop']
        || (k in p4[0] && k in p4[1] && p4[0][k] == p4[1][k]))) && ['postStart', 'preStop'].all(k5, [p4.map(o, k5 in o ?
        dyn(o[k5]) : dyn({}))].all(p5, p5[0] == p5[1] || p5.all(o, o.all(k, k in ['exec', 'httpGet', 'sleep', 'tcpSocket'] || (k
        in p5[0] && k in p5[1] && p5[0][k] == p5[1][k]))) && ['httpGet'].all(k6, [p5.map(o, k6 in o ? dyn(o[k6]) :
        dyn({}))].all(p6, p6[0] == p6[1] || p6.all(o, o.all(k, k in ['httpHeaders', 'path', 'port', 'scheme'] || (k in p6[0] &&
        k in p6[1] && p6[0][k] == p6[1][k]))))) && ['tcpSocket'].all(k6, [p5.map(o, k6 in o ? dyn(o[k6]) : dyn({}))].all(p6,
        p6[0] == p6[1] || p6.all(o, o.all(k, k in ['port'] || (k in p6[0] && k in p6[1] && p6[0][k] == p6[1][k]))))))))) &&
        ['livenessProbe', 'readinessProbe', 'startupProbe'].all(k4, [p3.map(o, k4 in o ? dyn(o[k4]) : dyn({}))].all(p4, p4[0] ==
        p4[1] || p4.all(o, o.all(k, k in ['exec', 'failureThreshold', 'grpc', 'httpGet', 'initialDelaySeconds', 'periodSeconds',
        'successThreshold', 'tcpSocket', 'terminationGracePeriodSeconds', 'timeoutSeconds'] || (k in p4[0] && k in p4[1] &&
        p4[0][k] == p4[1][k]))) && ['httpGet'].all(k5, [p4.map(o, k5 in o ? dyn(o[k5]) : dyn({}))].all(p5, p5[0] == p5[1] ||
        p5.all(o, o.all(k, k in ['httpHeaders', 'path', 'port', 'scheme'] || (k in p5[0] && k in p5[1] && p5[0][k] ==
        p5[1][k]))))) && ['tcpSocket'].all(k5, [p4.map(o, k5 in o ? dyn(o[k5]) : dyn({}))].all(p5, p5[0] == p5[1] || p5.all(o,
        o.all(k, k in ['port'] || (k in p5[0] && k in p5[1] && p5[0][k] == p5[1][k])))))))))))))
      reason: Forbidden
      message: a proposed patch may change only the allowed fields of the pod template
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: patch-fields-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: patch-fields-only.incidentcommander.io
  validationActions: [Deny]
{{- end }}
