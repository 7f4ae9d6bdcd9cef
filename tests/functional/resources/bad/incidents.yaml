# `good` is accepted; each of `bad` is the same with some fields replaced, and is refused with that message.
good:
  severity: Critical
  alerts:
    - {fingerprint: aaaa, status: firing, startsAt: "2026-11-20T14:05:12Z", labels: {alertname: KubePodCrashLooping}}
bad:
  - what: an unknown severity
    spec: {severity: Fatal}
    message: 'spec.severity: Unsupported value: "Fatal": supported values: "Critical", "Warning", "Info"'
  - what: an alert without a fingerprint
    spec: {alerts: [{status: firing, startsAt: "2026-11-20T14:05:12Z"}]}
    message: "spec.alerts[0].fingerprint: Required value"
  - what: one alert twice
    spec:
      alerts:
        - {fingerprint: aaaa, status: firing, startsAt: "2026-11-20T14:05:12Z"}
        - {fingerprint: aaaa, status: resolved, startsAt: "2026-11-20T14:05:12Z"}
    message: 'spec.alerts[1]: Duplicate value: {"fingerprint":"aaaa"}'
  - what: an alert that began at no time
    spec: {alerts: [{fingerprint: aaaa, status: firing, startsAt: yesterday}]}
    message: 'spec.alerts[0].startsAt in body must be of type date-time: "yesterday"'
  - what: a target without a name
    spec: {targetRef: {apiVersion: apps/v1, kind: Deployment, name: ""}}
    message: targetRef needs a kind and a name; leave targetRef out when no alert names a target
  - what: a target without a kind
    spec: {targetRef: {apiVersion: apps/v1, name: web}}
    message: "spec.targetRef.kind: Required value"
  - what: a target in another namespace
    spec: {targetRef: {apiVersion: apps/v1, kind: Deployment, namespace: kube-system, name: coredns}}
    message: the Incident's own namespace; an Incident about a cluster-scoped object or about another namespace belongs in
  - what: a node, from an ordinary namespace
    spec: {targetRef: {apiVersion: v1, kind: Node, name: node-1}}
    message: the Incident's own namespace; an Incident about a cluster-scoped object or about another namespace belongs in
  - what: a negative number of alerts
    spec: {omittedAlerts: -1}
    message: spec.omittedAlerts in body should be greater than or equal to 0
  - what: an approval of no plan
    spec: {approval: {planDigest: latest, decision: Approve, approver: alice}}
    message: "spec.approval.planDigest in body should match '^sha256:[0-9a-f]{64}$'"
  - what: a decision that is none
    spec:
      approval:
        planDigest: sha256:0000000000000000000000000000000000000000000000000000000000000000
        decision: Maybe
        approver: alice
    message: "spec.approval.decision in body should match '^(Approve|Reject)$'"
  - what: a description longer than any story
    spec: {description: LONG}
    message: "spec.description: Too long: may not be more than 8192 bytes"
  - what: a field that does not exist
    spec: {priority: 1}
    message: 'unknown field "spec.priority"'
