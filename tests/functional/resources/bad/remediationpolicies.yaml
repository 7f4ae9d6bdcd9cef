# `good` is accepted; each of `bad` is the same with some fields replaced, and is refused with that message.
good:
  mode: Auto
  match: {namespaces: [dev]}
  actions: [RestartRollout]
bad:
  - what: Auto with an empty list of actions
    spec: {actions: []}
    message: "an empty spec.actions allows no fix: leave it out for the mode's default actions"
  - what: Approve with an empty list of actions
    spec: {mode: Approve, actions: []}
    message: an empty spec.actions allows no fix
  - what: an unknown mode
    spec: {mode: Manual}
    message: 'spec.mode: Unsupported value: "Manual": supported values: "Observe", "Approve", "Auto"'
  - what: an unknown action
    spec: {actions: [FormatDisk]}
    message: 'spec.actions[0]: Unsupported value: "FormatDisk"'
  - what: the same action twice
    spec: {actions: [RestartRollout, RestartRollout]}
    message: 'spec.actions[1]: Duplicate value: "RestartRollout"'
  - what: a laxer quorum
    spec: {consensus: {minQuorum: 2}}
    message: "spec.consensus may only be stricter than the default: minQuorum is at least 3"
  - what: a quorum beyond the largest membership
    spec: {consensus: {minQuorum: 65}}
    message: "spec.consensus.minQuorum: Invalid value: 65: spec.consensus.minQuorum in body should be less than or equal to 64"
  - what: a required role that does not vote
    spec: {consensus: {requiredRoles: [manager]}}
    message: 'spec.consensus.requiredRoles[0]: Unsupported value: "manager": supported values: "detection", "diagnosis"'
  - what: a required role twice
    spec: {consensus: {requiredRoles: [diagnosis, diagnosis]}}
    message: 'spec.consensus.requiredRoles[1]: Duplicate value: "diagnosis"'
  - what: both forms of a freeze window
    spec:
      freezeWindows:
        - {name: x, schedule: 0 0 * * *, durationMinutes: 60, from: "2026-12-01T00:00:00Z", until: "2026-12-02T00:00:00Z"}
    message: "a freeze window has either schedule and durationMinutes (recurring), or from and until (once)"
  - what: no form of a freeze window
    spec: {freezeWindows: [{name: x}]}
    message: "a freeze window has either schedule and durationMinutes (recurring), or from and until (once)"
  - what: a schedule without a duration
    spec: {freezeWindows: [{name: x, schedule: 0 0 * * *}]}
    message: a recurring freeze window needs both schedule and durationMinutes
  - what: a begin without an end
    spec: {freezeWindows: [{name: x, from: "2026-12-01T00:00:00Z"}]}
    message: a freeze window of one time span needs both from and until
  - what: an end before the begin
    spec: {freezeWindows: [{name: x, from: "2026-12-02T00:00:00Z", until: "2026-12-01T00:00:00Z"}]}
    message: until must be later than from
  - what: a begin that is no time
    spec: {freezeWindows: [{name: x, from: Friday, until: "2026-12-01T00:00:00Z"}]}
    message: 'spec.freezeWindows[0].from in body must be of type date-time: "Friday"'
  - what: a cron of six fields
    spec: {freezeWindows: [{name: x, schedule: 0 0 0 * * *, durationMinutes: 60}]}
    message: schedule must be five-field cron
  - what: two freeze windows of one name
    spec:
      freezeWindows:
        - {name: x, schedule: 0 0 * * *, durationMinutes: 60}
        - {name: x, schedule: 0 9 * * *, durationMinutes: 60}
    message: 'spec.freezeWindows[1]: Duplicate value: {"name":"x"}'
  - what: a limit that is no quantity
    spec: {limits: {maxMemory: lots}}
    message: maxMemory must be a positive Kubernetes quantity, for example 4Gi
  - what: a negative limit
    spec: {limits: {maxCPU: "-1"}}
    message: maxCPU must be a positive Kubernetes quantity, for example 4 or 500m
  - what: more attempts than anybody should make
    spec: {limits: {maxAttempts: 6}}
    message: spec.limits.maxAttempts in body should be less than or equal to 5
  - what: a window that ends before it settles
    spec: {verification: {windowSeconds: 60, settleSeconds: 60}}
    message: settleSeconds must be smaller than windowSeconds, or nothing would be measured
  - what: a threshold that is no number
    spec: {verification: {promql: [{name: x, query: up, operator: "<", threshold: 1%}]}}
    message: "spec.verification.promql[0].threshold in body should match"
  - what: an unknown operator
    spec: {verification: {promql: [{name: x, query: up, operator: "~", threshold: "1"}]}}
    message: "spec.verification.promql[0].operator in body should match"
  - what: an approval that never expires
    spec: {approval: {expiresAfterSeconds: 0}}
    message: spec.approval.expiresAfterSeconds in body should be greater than or equal to 30
  - what: a field that does not exist
    spec: {cooldown: 5m}
    message: 'unknown field "spec.cooldown"'
  - what: a float
    spec: {limits: {maxPerHour: 1.5}}
    message: 'spec.limits.maxPerHour in body must be of type integer: "number"'
