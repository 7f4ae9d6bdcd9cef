# Made by `make manifests` of charts/incident-commander/templates/admission/fix-proposals.yaml: edit that one.
# A FixProposal names its real author, targets only objects that the author may read, and never changes. The policy is
# installed under the preset observe too, so that no unchecked FixProposal is waiting when the preset changes.
# Only the MCP server may name another author. It reviews that author's permissions itself, and marks the FixProposal
# with spec.submittedBy, so that the fix always needs approval.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fix-proposals.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [fixproposals, fixproposals/status]
  variables:
    - name: resources
      expression: >-
        {
        'ConfigMap': ['', 'configmaps'],
        'LimitRange': ['', 'limitranges'],
        'PersistentVolumeClaim': ['', 'persistentvolumeclaims'],
        'Pod': ['', 'pods'],
        'ResourceQuota': ['', 'resourcequotas'],
        'Service': ['', 'services'],
        'DaemonSet': ['apps', 'daemonsets'],
        'Deployment': ['apps', 'deployments'],
        'ReplicaSet': ['apps', 'replicasets'],
        'StatefulSet': ['apps', 'statefulsets'],
        'Rollout': ['argoproj.io', 'rollouts'],
        'HorizontalPodAutoscaler': ['autoscaling', 'horizontalpodautoscalers'],
        'CronJob': ['batch', 'cronjobs'],
        'Job': ['batch', 'jobs'],
        'HTTPRoute': ['gateway.networking.k8s.io', 'httproutes'],
        'Ingress': ['networking.k8s.io', 'ingresses'],
        'NetworkPolicy': ['networking.k8s.io', 'networkpolicies'],
        'PodDisruptionBudget': ['policy', 'poddisruptionbudgets'],
        }
  validations:
    - expression: >-
        request.operation != 'CREATE' ||
        (false ? dyn(object.spec).?submittedBy.orValue('') == request.userInfo.username : !has(dyn(object.spec).submittedBy))
      reason: Forbidden
      message: spec.submittedBy is set by the MCP server only, and always to its own user name
    - expression: request.operation != 'CREATE' || object.spec.author == request.userInfo.username || false
      reason: Forbidden
      message: spec.author must be the requesting user
      messageExpression: >-
        'spec.author must be ' + request.userInfo.username + ', the requesting user: you cannot propose a fix for another user'
    - expression: >-
        request.operation != 'CREATE' || !object.spec.author.matches(
        '^system:serviceaccount:incident-commander:(agent-.*|all-in-one|console|coordinator|detector|executor|gateway|helm-runner|investigator|renderer|scanner|setup)$')
      reason: Forbidden
      message: the operator's own ServiceAccounts may not propose fixes
    # A preview and a status name the Incident and the affected workloads, which only the Incident's readers may learn.
    - expression: >-
        request.operation != 'CREATE' ||
        authorizer.group('incidentcommander.io').resource('incidents').namespace(request.namespace).check('get').allowed()
      reason: Forbidden
      message: you need permission to get Incidents in this namespace; ClusterRole incident-proposer includes it
    # One expression per step, because the API server's cost limit allows only two authorization checks in each.
    # Other kinds need no permission in a revert, whose plan has only the change's ID, or in SetField, which the
    # resource's owner must offer to proposals.
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 0 ||
        (!(object.spec.steps[0].target.kind in variables.resources) &&
        (has(object.spec.steps[0].revert) || has(object.spec.steps[0].action) && object.spec.steps[0].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[0].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[0].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 1
      messageExpression: >-
        'step 1: ' + (object.spec.steps[0].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[0].target.kind + '/' + object.spec.steps[0].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[0].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 1 ||
        (!(object.spec.steps[1].target.kind in variables.resources) &&
        (has(object.spec.steps[1].revert) || has(object.spec.steps[1].action) && object.spec.steps[1].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[1].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[1].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 2
      messageExpression: >-
        'step 2: ' + (object.spec.steps[1].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[1].target.kind + '/' + object.spec.steps[1].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[1].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 2 ||
        (!(object.spec.steps[2].target.kind in variables.resources) &&
        (has(object.spec.steps[2].revert) || has(object.spec.steps[2].action) && object.spec.steps[2].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[2].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[2].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 3
      messageExpression: >-
        'step 3: ' + (object.spec.steps[2].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[2].target.kind + '/' + object.spec.steps[2].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[2].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 3 ||
        (!(object.spec.steps[3].target.kind in variables.resources) &&
        (has(object.spec.steps[3].revert) || has(object.spec.steps[3].action) && object.spec.steps[3].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[3].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[3].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 4
      messageExpression: >-
        'step 4: ' + (object.spec.steps[3].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[3].target.kind + '/' + object.spec.steps[3].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[3].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 4 ||
        (!(object.spec.steps[4].target.kind in variables.resources) &&
        (has(object.spec.steps[4].revert) || has(object.spec.steps[4].action) && object.spec.steps[4].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[4].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[4].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 5
      messageExpression: >-
        'step 5: ' + (object.spec.steps[4].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[4].target.kind + '/' + object.spec.steps[4].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[4].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 5 ||
        (!(object.spec.steps[5].target.kind in variables.resources) &&
        (has(object.spec.steps[5].revert) || has(object.spec.steps[5].action) && object.spec.steps[5].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[5].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[5].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 6
      messageExpression: >-
        'step 6: ' + (object.spec.steps[5].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[5].target.kind + '/' + object.spec.steps[5].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[5].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 6 ||
        (!(object.spec.steps[6].target.kind in variables.resources) &&
        (has(object.spec.steps[6].revert) || has(object.spec.steps[6].action) && object.spec.steps[6].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[6].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[6].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 7
      messageExpression: >-
        'step 7: ' + (object.spec.steps[6].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[6].target.kind + '/' + object.spec.steps[6].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[6].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 7 ||
        (!(object.spec.steps[7].target.kind in variables.resources) &&
        (has(object.spec.steps[7].revert) || has(object.spec.steps[7].action) && object.spec.steps[7].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[7].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[7].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 8
      messageExpression: >-
        'step 8: ' + (object.spec.steps[7].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[7].target.kind + '/' + object.spec.steps[7].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[7].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 8 ||
        (!(object.spec.steps[8].target.kind in variables.resources) &&
        (has(object.spec.steps[8].revert) || has(object.spec.steps[8].action) && object.spec.steps[8].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[8].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[8].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 9
      messageExpression: >-
        'step 9: ' + (object.spec.steps[8].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[8].target.kind + '/' + object.spec.steps[8].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[8].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 9 ||
        (!(object.spec.steps[9].target.kind in variables.resources) &&
        (has(object.spec.steps[9].revert) || has(object.spec.steps[9].action) && object.spec.steps[9].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[9].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[9].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 10
      messageExpression: >-
        'step 10: ' + (object.spec.steps[9].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[9].target.kind + '/' + object.spec.steps[9].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[9].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 10 ||
        (!(object.spec.steps[10].target.kind in variables.resources) &&
        (has(object.spec.steps[10].revert) || has(object.spec.steps[10].action) && object.spec.steps[10].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[10].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[10].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 11
      messageExpression: >-
        'step 11: ' + (object.spec.steps[10].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[10].target.kind + '/' + object.spec.steps[10].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[10].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= 11 ||
        (!(object.spec.steps[11].target.kind in variables.resources) &&
        (has(object.spec.steps[11].revert) || has(object.spec.steps[11].action) && object.spec.steps[11].action == 'SetField')) ||
        [variables.resources[?object.spec.steps[11].target.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name(object.spec.steps[11].target.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step 12
      messageExpression: >-
        'step 12: ' + (object.spec.steps[11].target.kind in variables.resources ?
        'you need permission to get ' + object.spec.steps[11].target.kind + '/' + object.spec.steps[11].target.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + object.spec.steps[11].target.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    # An owner would let the garbage collector delete the FixProposal, and a finalizer would block its clean-up.
    - expression: >-
        !has(object.metadata.ownerReferences) && (!has(object.metadata.finalizers) || request.operation == 'UPDATE' &&
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers)
      reason: Forbidden
      message: a FixProposal may have no finalizers and no ownerReferences
    - expression: >-
        request.operation == 'CREATE' || [dyn(object.spec), dyn(oldObject.spec)].all(spec, spec.all(k, k == 'withdrawn' ||
        k in dyn(object.spec) && k in dyn(oldObject.spec) && dyn(object.spec)[k] == dyn(oldObject.spec)[k]))
      reason: Forbidden
      message: a submitted FixProposal cannot be changed; set spec.withdrawn, and create another one
    - expression: request.operation == 'CREATE' || object.spec.?withdrawn.orValue(false) || !oldObject.spec.?withdrawn.orValue(false)
      reason: Forbidden
      message: spec.withdrawn cannot be unset; create another FixProposal
    - expression: >-
        request.operation == 'CREATE' || request.userInfo.username == oldObject.spec.author ||
        request.userInfo.username == dyn(oldObject.spec).?submittedBy.orValue('') || (
        object.spec.?withdrawn.orValue(false) == oldObject.spec.?withdrawn.orValue(false) &&
        dyn(object.metadata).?labels == dyn(oldObject.metadata).?labels &&
        dyn(object.metadata).?annotations == dyn(oldObject.metadata).?annotations)
      reason: Forbidden
      message: only its author may withdraw, label or annotate a FixProposal; an approver can run kubectl incident reject or undo
    - expression: >-
        request.?subResource.orValue('') != 'status' ||
        request.userInfo.username == 'system:serviceaccount:incident-commander:' + (has(object.spec.previewKey) ? 'agent-verification' : 'coordinator')
      reason: Forbidden
      message: the status of a FixProposal is written by the coordinator, and that of a preview by the verification agent
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fix-proposals.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: fix-proposals.incidentcommander.io
  validationActions: [Deny]
