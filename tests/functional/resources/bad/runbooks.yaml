# `good` is accepted; each of `bad` is the same with some fields replaced, and is refused with that message.
good:
  match: {causes: [NodeNotReady]}
  steps: [{name: cordon, action: CordonNode, actOn: Object}]
bad:
  - what: no step
    spec: {steps: []}
    message: spec.steps in body should have at least 1 items
  - what: more steps than a plan can have
    spec:
      steps:
        - {name: a, action: CordonNode}
        - {name: b, action: CordonNode}
        - {name: c, action: CordonNode}
        - {name: d, action: CordonNode}
        - {name: e, action: CordonNode}
    message: "spec.steps: Too many: 5: must have at most 4 items"
  - what: something after Escalate
    spec: {steps: [{name: ask, action: Escalate}, {name: cordon, action: CordonNode}]}
    message: "Escalate may appear only once, as the last step"
  - what: Escalate twice
    spec: {steps: [{name: ask, action: Escalate}, {name: ask-again, action: Escalate}]}
    message: "Escalate may appear only once, as the last step"
  - what: two steps of one name
    spec: {steps: [{name: a, action: CordonNode}, {name: a, action: UncordonNode}]}
    message: 'spec.steps[1]: Duplicate value: {"name":"a"}'
  - what: an action outside of the catalogue
    spec: {steps: [{name: a, action: kubectl}]}
    message: 'spec.steps[0].action: Unsupported value: "kubectl": supported values: "RestartRollout"'
  - what: a step on something else
    spec: {steps: [{name: a, action: CordonNode, actOn: Everything}]}
    message: 'spec.steps[0].actOn: Unsupported value: "Everything": supported values: "Target", "Object"'
  - what: the bare `on` of YAML 1.1, a boolean
    spec: {steps: [{name: a, action: CordonNode, "true": Object}]}
    message: 'unknown field "spec.steps[0].true"'
  - what: no cause
    spec: {match: {causes: []}}
    message: list at least one cause, or set both alerts and promql
  - what: an unknown cause
    spec: {match: {causes: [Gremlins]}}
    message: 'spec.match.causes[0]: Unsupported value: "Gremlins"'
  - what: more than certain
    spec: {match: {causes: [NodeNotReady], minConfidence: 101}}
    message: spec.match.minConfidence in body should be less than or equal to 100
  - what: a window that ends before it settles
    spec: {verification: {windowSeconds: 20}}
    message: settleSeconds must be smaller than windowSeconds, or nothing would be measured
  - what: a window without a single poll
    spec: {verification: {windowSeconds: 60, pollSeconds: 61}}
    message: pollSeconds must not be greater than windowSeconds, or nothing would be measured
  - what: a precondition that nobody checks
    spec: {preconditions: [FullMoon]}
    message: 'spec.preconditions[0]: Unsupported value: "FullMoon"'
  - what: a priority out of range
    spec: {priority: 1001}
    message: spec.priority in body should be less than or equal to 1000
