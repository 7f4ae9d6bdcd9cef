# Made by `make generate` from incident_commander.api.incident and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: incidents.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Namespaced
  names:
    kind: Incident
    listKind: IncidentList
    plural: incidents
    singular: incident
    shortNames: [inc]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Phase
          type: string
          jsonPath: .status.phase
          description: Current lifecycle phase.
        - name: Cause
          type: string
          jsonPath: .status.cause
          description: Most likely cause.
        - name: Action
          type: string
          jsonPath: .status.action
          description: Planned or executed action.
        - name: Outcome
          type: string
          jsonPath: .status.outcome
          description: Final result.
        - name: About
          type: string
          jsonPath: .*['targetRef.name','plan.object.name']
          description: Name of the target; the wide column Target has its kind, too.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Severity
          type: string
          jsonPath: .spec.severity
          priority: 1
          description: Severity of the Incident.
        - name: Target
          type: string
          jsonPath: .status.target
          priority: 1
          description: Kind and name of the target.
        - name: Votes
          type: string
          jsonPath: .status.votes
          priority: 1
          description: Approving agents out of all agents.
        - name: Confidence
          type: integer
          jsonPath: .status.confidence
          priority: 1
          description: Confidence in the cause, in percent.
        - name: Alert
          type: string
          jsonPath: .status.alert
          priority: 1
          description: The first alert.
        - name: Mode
          type: string
          jsonPath: .status.mode
          priority: 1
          description: Mode of the policy in force.
        - name: Cost
          type: string
          jsonPath: .status.explanation.cost
          priority: 1
          description: Language model cost in US dollars.
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
          description: Latest status message.
      selectableFields:
        - {jsonPath: .status.phase}
      schema:
        openAPIV3Schema:
          description: A problem in the cluster, with its alerts, diagnosis, remediation and verification.
          type: object
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always Incident.
              type: string
            metadata: {type: object}
            spec:
              description: The alerts, target and user decisions. Written by the gateway and by users.
              type: object
              default: {}
              x-kubernetes-validations:
                - rule: >-
                    !has(oldSelf.targetRef) || (has(self.targetRef) && self.targetRef.kind == oldSelf.targetRef.kind && self.targetRef.name
                    == oldSelf.targetRef.name && (has(self.targetRef.__namespace__) ? self.targetRef.__namespace__ : '') ==
                    (has(oldSelf.targetRef.__namespace__) ? oldSelf.targetRef.__namespace__ : ''))
                  message: >-
                    spec.targetRef cannot be changed once it is set: plans and votes depend on it; create another Incident
                    for another target
                - rule: >-
                    !has(oldSelf.approval) || (has(self.approval) && (self.approval == oldSelf.approval || self.approval.planDigest
                    != oldSelf.approval.planDigest))
                  message: >-
                    spec.approval cannot be changed or removed once this plan is decided; to revert the plan use spec.undo
                    (kubectl incident undo)
                - rule: >-
                    !has(oldSelf.undo) || (has(self.undo) && (self.undo == oldSelf.undo || self.undo.planDigest != oldSelf.undo.planDigest))
                  message: spec.undo cannot be changed or removed once this plan's undo is requested
              properties:
                alerts:
                  description: The alerts grouped into this Incident.
                  type: array
                  maxItems: 50
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [fingerprint]
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [fingerprint, startsAt, status]
                    properties:
                      fingerprint:
                        description: Alertmanager's fingerprint of the label set.
                        type: string
                        maxLength: 256
                      status:
                        description: Alert status as reported by Alertmanager.
                        type: string
                        enum: [firing, resolved]
                      labels:
                        description: Labels of the alert.
                        type: object
                        maxProperties: 64
                        additionalProperties: {type: string, maxLength: 1024}
                      annotations:
                        description: Annotations of the alert.
                        type: object
                        maxProperties: 32
                        additionalProperties: {type: string, maxLength: 1024}
                      startsAt:
                        description: Time the alert started firing.
                        type: string
                        format: date-time
                      endsAt:
                        description: Time the alert resolved.
                        type: string
                        format: date-time
                      generatorURL:
                        description: Link to the rule's graph.
                        type: string
                        maxLength: 1024
                omittedAlerts:
                  description: >-
                    Number of further alerts: over the list's limit, truncated by Alertmanager or about a custom fix's Job.
                  type: integer
                  minimum: 0
                severity:
                  description: Severity, from the alerts' labels.
                  type: string
                  enum: [Critical, Warning, Info]
                  default: Warning
                targetRef:
                  description: >-
                    The affected workload, node or volume. If no alert names one, the Incident is diagnosed and escalated.
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                    - rule: size(self.kind) > 0 && size(self.name) > 0
                      message: targetRef needs a kind and a name; leave targetRef out when no alert names a target
                  required: [apiVersion, kind, name]
                  properties:
                    apiVersion:
                      description: API version of the object, for example apps/v1.
                      type: string
                      maxLength: 256
                    kind:
                      description: Kind of the object, for example Deployment.
                      type: string
                      maxLength: 256
                    namespace:
                      description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                      type: string
                      maxLength: 256
                    name:
                      description: Name of the object.
                      type: string
                      maxLength: 256
                    uid:
                      description: UID of the object, which distinguishes it from a recreated object of the same name.
                      type: string
                      maxLength: 256
                    generation:
                      description: metadata.generation at the time of writing.
                      type: integer
                      format: int64
                description:
                  description: Human-readable description of the problem.
                  type: string
                  maxLength: 8192
                groupKey:
                  description: Alertmanager's group key.
                  type: string
                  maxLength: 1024
                predicted:
                  description: True if the Incident comes from a forecast and no alert is firing yet.
                  type: boolean
                prediction:
                  description: >-
                    The series that is expected to reach its limit. Agents query it and compute their own forecast.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [resource]
                  properties:
                    resource:
                      description: Name of a built-in resource, such as memory or volume, or of a user-defined series.
                      type: string
                      maxLength: 256
                    labels:
                      description: Labels that select the series.
                      type: object
                      maxProperties: 16
                      additionalProperties: {type: string, maxLength: 256}
                    horizonSeconds:
                      description: Exhaustion within this many seconds is a risk.
                      type: integer
                      minimum: 60
                      maximum: 7776000
                      default: 21600
                    usage:
                      description: >-
                        PromQL for the usage of a user-defined series. Such a series is reported but never acted on.
                      type: string
                      maxLength: 1024
                    limit:
                      description: >-
                        PromQL or a number for the limit of a user-defined series. If omitted, usage is an expiry in Unix
                        seconds.
                      type: string
                      maxLength: 1024
                storm:
                  description: True if the Incident represents an alert storm in its namespace.
                  type: boolean
                feedback:
                  description: >-
                    A user's rating of the diagnosis (kubectl incident feedback). It never affects remediation.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, by, diagnosed, verdict]
                  properties:
                    by:
                      description: Name of the rating user. Must match the authenticated user.
                      type: string
                      maxLength: 256
                    at:
                      description: Time of the rating.
                      type: string
                      format: date-time
                    verdict:
                      description: Whether the diagnosis named the real cause.
                      type: string
                      enum: [Right, Wrong]
                    diagnosed:
                      description: The rated status.cause. The rating is ignored if the cause changes.
                      type: string
                      maxLength: 256
                    realCause:
                      description: The real cause, as free text.
                      type: string
                      maxLength: 256
                approval:
                  description: A user's decision on a plan (kubectl incident approve or reject).
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [approver, decision, planDigest]
                  properties:
                    planDigest:
                      description: Digest of the plan, from status.plan.digest.
                      type: string
                      pattern: ^sha256:[0-9a-f]{64}$
                    decision:
                      description: Approve or Reject.
                      type: string
                      pattern: ^(Approve|Reject)$
                    approver:
                      description: Name of the deciding user. Must match the authenticated user.
                      type: string
                      maxLength: 256
                    reason:
                      description: Reason for the decision, for the audit trail.
                      type: string
                      maxLength: 1024
                    permissions:
                      description: >-
                        Writes that the approver could make directly, for a plan that requires this. Admission verifies each
                        one.
                      type: array
                      maxItems: 28
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [resource, verb]
                        properties:
                          verb:
                            description: API verb, such as patch.
                            type: string
                            maxLength: 16
                          group:
                            description: API group. Empty for the core group.
                            type: string
                            maxLength: 256
                          resource:
                            description: Resource in the plural, such as networkpolicies.
                            type: string
                            maxLength: 256
                          namespace:
                            description: Namespace of the object.
                            type: string
                            maxLength: 256
                          name:
                            description: Name of the object. Empty for create.
                            type: string
                            maxLength: 256
                undo:
                  description: A user's request to undo an executed plan (kubectl incident undo).
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [planDigest, requester]
                  properties:
                    planDigest:
                      description: Digest of the plan to undo, or of the preview if partOf is set.
                      type: string
                      pattern: ^sha256:[0-9a-f]{64}$
                    requester:
                      description: Name of the requesting user. Must match the authenticated user.
                      type: string
                      maxLength: 256
                    reason:
                      description: Reason for the request, for the audit trail.
                      type: string
                      maxLength: 1024
                    lift:
                      description: >-
                        Ends a verified temporary fix without counting it as a failure. Any other fix is undone as usual.
                      type: boolean
                    permissions:
                      description: >-
                        The undoPermission of each executed step that has one. Admission verifies that the requester holds
                        them.
                      type: array
                      maxItems: 28
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [resource, verb]
                        properties:
                          verb:
                            description: API verb, such as patch.
                            type: string
                            maxLength: 16
                          group:
                            description: API group. Empty for the core group.
                            type: string
                            maxLength: 256
                          resource:
                            description: Resource in the plural, such as networkpolicies.
                            type: string
                            maxLength: 256
                          namespace:
                            description: Namespace of the object.
                            type: string
                            maxLength: 256
                          name:
                            description: Name of the object. Empty for create.
                            type: string
                            maxLength: 256
                    partOf:
                      description: >-
                        Digest of the plan to undo partly (kubectl incident undo --partial). Fields that were edited since
                        stay.
                      type: string
                      pattern: ^(sha256:[0-9a-f]{64})?$
                claim:
                  description: Set while a user handles the Incident (kubectl incident claim).
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, by]
                  properties:
                    by:
                      description: Name of the claiming user. Must match the authenticated user.
                      type: string
                      maxLength: 256
                    at:
                      description: Time of the claim.
                      type: string
                      format: date-time
                snooze:
                  description: Pauses reminders and escalation steps (kubectl incident snooze). Remediation continues.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [by, until]
                  properties:
                    by:
                      description: Name of the requesting user. Must match the authenticated user.
                      type: string
                      maxLength: 256
                    until:
                      description: Time at which reminders and escalation resume.
                      type: string
                      format: date-time
                closure:
                  description: >-
                    A user's confirmation that a finished Incident needs no more attention (kubectl incident close).
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, by, serial]
                  properties:
                    by:
                      description: Name of the closing user. Must match the authenticated user.
                      type: string
                      maxLength: 256
                    at:
                      description: Time of the decision. An alert that starts firing later needs attention again.
                      type: string
                      format: date-time
                    serial:
                      description: >-
                        Serial number of the timeline entry with the outcome that the user saw. A later outcome is not closed.
                      type: integer
                      minimum: 0
                    reason:
                      description: The resolution, for the report.
                      type: string
                      maxLength: 1024
                notes:
                  description: Users' notes, oldest first. Only its author may add, change or remove a note.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [at, by, text]
                    properties:
                      by:
                        description: Name of the author. Must match the authenticated user.
                        type: string
                        maxLength: 256
                      at:
                        description: Time of the note.
                        type: string
                        format: date-time
                      text:
                        description: The note, as plain text.
                        type: string
                        minLength: 1
                        maxLength: 1024
                      incompletePlan:
                        description: >-
                          The digest of a plan whose Helm rollback did not do what it showed. Its result refutes no cause.
                        type: string
                        maxLength: 256
            status:
              description: >-
                Diagnosis, decisions and results. The executor writes execution; the coordinator writes all other fields.
              type: object
              default: {phase: Pending}
              properties:
                observedGeneration:
                  description: The metadata.generation that this status reflects.
                  type: integer
                  format: int64
                phase:
                  description: Current lifecycle phase, for display. Automation should read the conditions.
                  type: string
                  enum: [Pending, Diagnosing, Planning, Voting, AwaitingApproval, Executing, AwaitingMerge, Verifying, RollingBack,
                    Resolved, Escalated, Closed]
                outcome:
                  description: Final result. Omitted while the Incident is open.
                  type: string
                  enum: [Remediated, Prevented, SelfHealed, Recommended, Rejected, RolledBack, Inconclusive, Expired, Escalated,
                    NoHarm]
                message:
                  description: One-sentence summary of the current state.
                  type: string
                  maxLength: 1024
                startedAt:
                  description: Time the coordinator started processing the Incident.
                  type: string
                  format: date-time
                finishedAt:
                  description: Time the Incident finished.
                  type: string
                  format: date-time
                deadline:
                  description: Time at which the current phase times out.
                  type: string
                  format: date-time
                conditions:
                  description: >-
                    Diagnosed, Planned, ConsensusReached, Approved, Executed, Verified, Resolved; and Claimed and Recovered.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [lastTransitionTime, reason, status, type]
                    properties:
                      type:
                        description: Condition type, for example Resolved.
                        type: string
                        maxLength: 256
                      status:
                        description: True, False or Unknown.
                        type: string
                        pattern: ^(True|False|Unknown)$
                      reason:
                        description: CamelCase reason, also used in the transition's Event.
                        type: string
                        maxLength: 256
                      message:
                        description: Human-readable details.
                        type: string
                        maxLength: 1024
                      observedGeneration:
                        description: The metadata.generation that this condition reflects.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When status last changed.
                        type: string
                        format: date-time
                target:
                  description: Kind/name, for the Target column.
                  type: string
                  maxLength: 256
                action:
                  description: 'For the Action column: the first step''s action of the current plan.'
                  type: string
                  maxLength: 256
                votes:
                  description: 'For the Votes column: approvals/members.'
                  type: string
                  maxLength: 256
                cause:
                  description: 'For the Cause column: the first hypothesis.'
                  type: string
                  maxLength: 256
                confidence:
                  description: 'For the Confidence column: 0-100.'
                  type: integer
                alert:
                  description: 'For the Alert column: name of the first alert.'
                  type: string
                  maxLength: 256
                handledAlerts:
                  description: >-
                    Length of spec.alerts when the Incident ended unresolved or began to wait. Further alerts can reopen it.
                  type: integer
                  minimum: 0
                fixProposal:
                  description: The FixProposal that the agents are asked to plan, instead of the Runbooks.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [author, name, reason, uid]
                  properties:
                    name:
                      description: Name of the FixProposal.
                      type: string
                      maxLength: 256
                    uid:
                      description: Its UID, which identifies its immutable steps.
                      type: string
                      maxLength: 256
                    author:
                      description: The user who submitted it.
                      type: string
                      maxLength: 256
                    reason:
                      description: The author's reason, redacted. It is untrusted text.
                      type: string
                      maxLength: 1024
                    submittedBy:
                      description: The MCP server, if it submitted the fix for the author.
                      type: string
                      maxLength: 256
                fixRun:
                  description: 'The Incident''s latest FixProposal: the state that it interrupted, and its result.'
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [afterRound, name, uid]
                  properties:
                    name:
                      description: Name of the FixProposal.
                      type: string
                      maxLength: 256
                    uid:
                      description: UID of the FixProposal.
                      type: string
                      maxLength: 256
                    afterRound:
                      description: The last voting round before it.
                      type: integer
                    interrupted:
                      description: >-
                        The outcome or approval request to return to. Absent if the Incident was opened for the fix.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [actor, at, reason]
                      properties:
                        at:
                          description: Time of the event.
                          type: string
                          format: date-time
                        actor:
                          description: 'Source of the event: the coordinator, the executor, an agent or a user.'
                          type: string
                          maxLength: 256
                        reason:
                          description: CamelCase reason.
                          type: string
                          maxLength: 256
                        message:
                          description: Description of the event.
                          type: string
                          maxLength: 1024
                        serial:
                          description: >-
                            Sequence number, starting at 1. Stays the same when other entries are dropped from a full timeline.
                          type: integer
                          minimum: 1
                        previousDigest:
                          description: SHA-256 of the previous entry's canonical JSON.
                          type: string
                          maxLength: 256
                        phase:
                          description: The new phase. Set on the last entry of a status update that changes the phase.
                          type: string
                          enum: [Pending, Diagnosing, Planning, Voting, AwaitingApproval, Executing, AwaitingMerge, Verifying,
                            RollingBack, Resolved, Escalated, Closed]
                        outcome:
                          description: The outcome, if this entry finished the Incident.
                          type: string
                          enum: [Remediated, Prevented, SelfHealed, Recommended, Rejected, RolledBack, Inconclusive, Expired,
                            Escalated, NoHarm]
                    earlierPlan:
                      description: The plan of that outcome.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [cause, issuedAt, object, risk, runbook, steps]
                      properties:
                        digest:
                          description: SHA-256 of the canonical JSON of all other fields except summary and unreverted.
                          type: string
                          pattern: ^(sha256:[0-9a-f]{64})?$
                        incidentUid:
                          description: UID of the Incident that the plan is for.
                          type: string
                          maxLength: 256
                        issuedAt:
                          description: >-
                            Time the plan was created. An input to the actions, so that steps can be recomputed exactly.
                          type: string
                          format: date-time
                        runbook:
                          description: Name of the source Runbook.
                          type: string
                          maxLength: 256
                        cause:
                          description: The cause that the plan addresses. Unknown if the Runbook matched only a symptom.
                          type: string
                          enum: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating,
                            UnschedulableResources, UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, VolumeClaimPending,
                            NodeCordoned, ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable, ConfigMissing, VolumeMountFailed,
                            PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged, HarmfulChange,
                            RolloutStuck, WorkInProgress, MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured, ReplicaDegraded,
                            AppNotAnswering, ApplicationError, PortConflict, VolumePermissionDenied, VolumeFull, ResourceLimitReached,
                            RBACForbidden, ScaledToZero, ReplicasChanged, RemovedByController, TargetGone, ServiceSelectsNothing,
                            ServiceWrongPort, ServiceProtocolMismatch, DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure,
                            TLSCertificateInvalid, NetworkPolicyBlocks, DependencyDown, FaultInjected, DatabaseConnectionsExhausted,
                            DatabaseCredentialsInvalid, DatabaseReadOnly, DatabaseLockContention, ReplicationLag, CacheMemoryExhausted,
                            MessageQueueBacklog, ConsumerStalled, CPUThrottled, CPUSaturated, DiskSaturated, NetworkLatency,
                            PacketLoss, TrafficSurge, DependencySlow, HPAAtMaximum, HPACannotScale, JobFailed, CronJobFailing,
                            DisruptionBlocked, NodeNotReady, NodePressure, NodeFaulty, KubeletDown, ContainerRuntimeDown,
                            KubeProxyDown, NetworkPluginDown, NodeClockSkewed, SchedulerDown, ControlPlaneDown, CustomResourceFailed,
                            ReconciliationPaused, ExhaustionPredicted, Unknown]
                        symptom:
                          description: The firing alert and the PromQL preconditions that the Runbook matched.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [alert]
                          properties:
                            alert:
                              description: Name of the alert.
                              type: string
                              maxLength: 256
                            labels:
                              description: The alert's labels that the Runbook uses.
                              type: object
                              maxProperties: 16
                              additionalProperties: {type: string, maxLength: 256}
                            scope:
                              description: The namespace label that is added to every selector.
                              type: object
                              maxProperties: 1
                              additionalProperties: {type: string, maxLength: 256}
                            promql:
                              description: The preconditions, as they are sent to Prometheus.
                              type: array
                              maxItems: 4
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [name, operator, query, threshold]
                                properties:
                                  name:
                                    description: Name of the check, unique in its list.
                                    type: string
                                    maxLength: 256
                                  query:
                                    description: PromQL expression, evaluated as an instant query.
                                    type: string
                                    minLength: 1
                                    maxLength: 1024
                                  operator:
                                    description: 'Every sample must satisfy: value OPERATOR threshold.'
                                    type: string
                                    pattern: ^(<|<=|>|>=|==|!=)$
                                  threshold:
                                    description: Decimal number as text (no floats are stored).
                                    type: string
                                    pattern: ^-?[0-9]+(\.[0-9]+)?$
                        fixProposal:
                          description: The FixProposal that the steps come from, instead of a Runbook.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [author, name, reason, uid]
                          properties:
                            name:
                              description: Name of the FixProposal.
                              type: string
                              maxLength: 256
                            uid:
                              description: Its UID, which identifies its immutable steps.
                              type: string
                              maxLength: 256
                            author:
                              description: The user who submitted it.
                              type: string
                              maxLength: 256
                            reason:
                              description: The author's reason, redacted. It is untrusted text.
                              type: string
                              maxLength: 1024
                            submittedBy:
                              description: The MCP server, if it submitted the fix for the author.
                              type: string
                              maxLength: 256
                        object:
                          description: The object that the runbook was applied to.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [apiVersion, kind, name]
                          properties:
                            apiVersion:
                              description: API version of the object, for example apps/v1.
                              type: string
                              maxLength: 256
                            kind:
                              description: Kind of the object, for example Deployment.
                              type: string
                              maxLength: 256
                            namespace:
                              description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                              type: string
                              maxLength: 256
                            name:
                              description: Name of the object.
                              type: string
                              maxLength: 256
                            uid:
                              description: >-
                                UID of the object, which distinguishes it from a recreated object of the same name.
                              type: string
                              maxLength: 256
                            generation:
                              description: metadata.generation at the time of writing.
                              type: integer
                              format: int64
                        steps:
                          description: The writes, in order.
                          type: array
                          minItems: 1
                          maxItems: 28
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [action, name, risk, target, undo, verb]
                            properties:
                              name:
                                description: Name of the runbook's step.
                                type: string
                                maxLength: 256
                              action:
                                description: Name of the action.
                                type: string
                                enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod,
                                  CordonNode, UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv,
                                  ExpandVolume, DeleteJob, RunJob, LimitTraffic, RevertChange, AbortRollout, SetField, PatchObject,
                                  GitOpsProposal, Escalate, RevertAsApprover, RollbackHelmRelease]
                              target:
                                description: The one object that is written to.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [apiVersion, kind, name]
                                properties:
                                  apiVersion:
                                    description: API version of the object, for example apps/v1.
                                    type: string
                                    maxLength: 256
                                  kind:
                                    description: Kind of the object, for example Deployment.
                                    type: string
                                    maxLength: 256
                                  namespace:
                                    description: >-
                                      Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                    type: string
                                    maxLength: 256
                                  name:
                                    description: Name of the object.
                                    type: string
                                    maxLength: 256
                                  uid:
                                    description: >-
                                      UID of the object, which distinguishes it from a recreated object of the same name.
                                    type: string
                                    maxLength: 256
                                  generation:
                                    description: metadata.generation at the time of writing.
                                    type: integer
                                    format: int64
                              parameters:
                                description: Parameters of the action.
                                type: object
                                maxProperties: 16
                                additionalProperties: {type: string, maxLength: 256}
                              verb:
                                description: Type of API request. None writes nothing and escalates instead.
                                type: string
                                enum: [Patch, Create, Delete, Evict, None, Delegate]
                              subresource:
                                description: Subresource to write, for example resize.
                                type: string
                                maxLength: 256
                              operations:
                                description: The JSON Patch to apply.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [op, path]
                                  properties:
                                    op:
                                      description: Operation of RFC 6902.
                                      type: string
                                      enum: [add, replace, remove]
                                    path:
                                      description: JSON Pointer (RFC 6901).
                                      type: string
                                      maxLength: 1024
                                    value:
                                      description: Canonical JSON text; left out for remove.
                                      type: string
                                      maxLength: 32768
                              preImage:
                                description: Values of the affected fields before the write.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [path]
                                  properties:
                                    path:
                                      description: JSON Pointer (RFC 6901).
                                      type: string
                                      maxLength: 1024
                                    value:
                                      description: Canonical JSON text; left out when the field was absent.
                                      type: string
                                      maxLength: 32768
                              undo:
                                description: How to undo the step.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [possible]
                                properties:
                                  possible:
                                    description: Whether the step can be undone.
                                    type: boolean
                                  reason:
                                    description: Why the step cannot be undone.
                                    type: string
                                    maxLength: 1024
                                  operations:
                                    description: JSON Patch that restores the pre-image.
                                    type: array
                                    maxItems: 32
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      x-kubernetes-map-type: atomic
                                      required: [op, path]
                                      properties:
                                        op:
                                          description: Operation of RFC 6902.
                                          type: string
                                          enum: [add, replace, remove]
                                        path:
                                          description: JSON Pointer (RFC 6901).
                                          type: string
                                          maxLength: 1024
                                        value:
                                          description: Canonical JSON text; left out for remove.
                                          type: string
                                          maxLength: 32768
                              risk:
                                description: Low is undoable and local, High interrupts service or cannot be undone.
                                type: string
                                enum: [Low, Medium, High]
                              summary:
                                description: Human-readable details.
                                type: string
                                maxLength: 1024
                              job:
                                description: >-
                                  The template and parameters of a custom fix. Commands are redacted and only displayed.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [alerts, deadlineSeconds, digest, fix, image, runbook, serviceAccount, template]
                                properties:
                                  template:
                                    description: Name of the CronJob, in the target's namespace.
                                    type: string
                                    maxLength: 256
                                  digest:
                                    description: Digest of the CronJob's UID, Job template and offer.
                                    type: string
                                    maxLength: 256
                                  runbook:
                                    description: The Runbook to which the template is offered.
                                    type: string
                                    maxLength: 256
                                  alerts:
                                    description: The alerts for which the template is offered.
                                    type: array
                                    maxItems: 32
                                    x-kubernetes-list-type: atomic
                                    items: {type: string, maxLength: 256}
                                  variables:
                                    description: The parameters, by environment variable.
                                    type: object
                                    maxProperties: 16
                                    additionalProperties: {type: string, maxLength: 256}
                                  deadlineSeconds:
                                    description: Time limit of each Job.
                                    type: integer
                                    minimum: 1
                                    maximum: 3600
                                  image:
                                    description: Image of the container.
                                    type: string
                                    maxLength: 1024
                                  serviceAccount:
                                    description: ServiceAccount of the pod.
                                    type: string
                                    maxLength: 256
                                  check:
                                    description: Command that must succeed before the fix starts.
                                    type: string
                                    maxLength: 2048
                                  fix:
                                    description: Command of the fix.
                                    type: string
                                    maxLength: 2048
                                  undo:
                                    description: Command that reverses the fix.
                                    type: string
                                    maxLength: 2048
                                  environment:
                                    description: >-
                                      The template's variables that the commands refer to, such as a script, as redacted NAME=value
                                      lines.
                                    type: string
                                    maxLength: 4096
                              delegation:
                                description: >-
                                  A write with other credentials than the executor's. Either revert or helmRelease is set.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  revert:
                                    description: >-
                                      Entries of the change journal to revert. They identify the object's versions without
                                      showing their content.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [changeType, changes, object, plural]
                                    properties:
                                      object:
                                        description: The object that the approver writes.
                                        type: object
                                        x-kubernetes-map-type: atomic
                                        required: [apiVersion, kind, name]
                                        properties:
                                          apiVersion:
                                            description: API version of the object, for example apps/v1.
                                            type: string
                                            maxLength: 256
                                          kind:
                                            description: Kind of the object, for example Deployment.
                                            type: string
                                            maxLength: 256
                                          namespace:
                                            description: >-
                                              Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                            type: string
                                            maxLength: 256
                                          name:
                                            description: Name of the object.
                                            type: string
                                            maxLength: 256
                                          uid:
                                            description: >-
                                              UID of the object, which distinguishes it from a recreated object of the same
                                              name.
                                            type: string
                                            maxLength: 256
                                          generation:
                                            description: metadata.generation at the time of writing.
                                            type: integer
                                            format: int64
                                      plural:
                                        description: The resource name of its kind.
                                        type: string
                                        maxLength: 256
                                      changeType:
                                        description: The net effect of the entries.
                                        type: string
                                        pattern: ^(Edited|Created|Deleted)$
                                      changes:
                                        description: The IDs of the entries, newest first.
                                        type: array
                                        minItems: 1
                                        maxItems: 10
                                        x-kubernetes-list-type: atomic
                                        items: {type: string, maxLength: 256}
                                  helmRelease:
                                    description: The release in the target's namespace whose last upgrade is rolled back.
                                    type: string
                                    maxLength: 256
                                  account:
                                    description: >-
                                      The lent ServiceAccount as which the Helm runner does that. Without one, kubectl incident
                                      approve writes.
                                    type: string
                                    maxLength: 256
                        verification:
                          description: How the fix is verified.
                          type: object
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: >-
                                !has(self.settleSeconds) || !has(self.windowSeconds) || self.settleSeconds < self.windowSeconds
                              message: settleSeconds must be smaller than windowSeconds, or nothing would be measured
                            - rule: >-
                                !has(self.pollSeconds) || !has(self.windowSeconds) || self.pollSeconds <= self.windowSeconds
                              message: pollSeconds must not be greater than windowSeconds, or nothing would be measured
                          properties:
                            windowSeconds:
                              description: Length of the verification window in seconds.
                              type: integer
                              minimum: 5
                              maximum: 7200
                            settleSeconds:
                              description: >-
                                Grace period after the write, in seconds. Verification reaches no verdict during this time.
                              type: integer
                              minimum: 0
                              maximum: 3600
                            pollSeconds:
                              description: Interval between checks in seconds.
                              type: integer
                              minimum: 1
                              maximum: 600
                            workloadHealthy:
                              description: The workload must be healthy.
                              type: boolean
                            alertResolved:
                              description: The alert must have stopped firing.
                              type: boolean
                            promql:
                              description: >-
                                Additional PromQL checks that must pass. An empty result is Inconclusive, never Pass.
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys: [name]
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [name, operator, query, threshold]
                                properties:
                                  name:
                                    description: Name of the check, unique in its list.
                                    type: string
                                    maxLength: 256
                                  query:
                                    description: PromQL expression, evaluated as an instant query.
                                    type: string
                                    minLength: 1
                                    maxLength: 1024
                                  operator:
                                    description: 'Every sample must satisfy: value OPERATOR threshold.'
                                    type: string
                                    pattern: ^(<|<=|>|>=|==|!=)$
                                  threshold:
                                    description: Decimal number as text (no floats are stored).
                                    type: string
                                    pattern: ^-?[0-9]+(\.[0-9]+)?$
                        risk:
                          description: The highest risk of its steps.
                          type: string
                          enum: [Low, Medium, High]
                        proposalOnly:
                          description: 'True for a GitOps-managed target: the plan is recommended but never executed.'
                          type: boolean
                        proposalReason:
                          description: Why the plan is only a proposal.
                          type: string
                          maxLength: 1024
                        approvalReason:
                          description: >-
                            Why the plan needs approval even in mode Auto, for display. autonomy.decision decides.
                          type: string
                          maxLength: 1024
                        autonomy:
                          description: Whether mode Auto applies the plan or asks first, and why.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [author, decision, disruption, harm, intent, link, reason, rule, wayBack]
                          properties:
                            decision:
                              description: The answer for mode Auto.
                              type: string
                              enum: [Withdraw, Report, Ask, AskThenApply, Apply]
                            withSafeFixes:
                              description: 'Only in plans of earlier releases: the answer under the preset auto.'
                              type: string
                              enum: [Withdraw, Report, Ask, AskThenApply, Apply]
                            rule:
                              description: The deciding row of the autonomy table.
                              type: string
                              maxLength: 256
                            reason:
                              description: The deciding reason, with its evidence.
                              type: string
                              maxLength: 1024
                            harm:
                              description: 'The cost of waiting: Down, Serious, Mild, Blocked, Forecast or Unknown.'
                              type: string
                              maxLength: 256
                            link:
                              description: >-
                                How the plan's object is tied to the failure: Proven, Fitting, Timing, Shared or Refuted.
                              type: string
                              maxLength: 256
                            wayBack:
                              description: >-
                                Whether the state that the plan leads to works with today's data and callers: Safe (proven),
                                Declared, Undeclared, Unknown, Doubtful or Unsafe.
                              type: string
                              maxLength: 256
                            proof:
                              description: >-
                                The row of the table of proofs for the least safe write, such as NeverServed, Declared or
                                Undeclared.
                              type: string
                              maxLength: 256
                            declareCommand:
                              description: If the plan lacks only the owner's declaration, the command that gives it.
                              type: string
                              maxLength: 1024
                            intent:
                              description: 'Whether the reverted change may protect something: Ordinary or Protective.'
                              type: string
                              maxLength: 256
                            disruption:
                              description: 'The effect on pods that serve successfully: None, Rolling or Serving.'
                              type: string
                              maxLength: 256
                            author:
                              description: 'The source of the plan: Operator, Team or Proposer.'
                              type: string
                              maxLength: 256
                            consent:
                              description: 'Whether the fix may run without an approver: Given, Withheld or Required.'
                              type: string
                              maxLength: 256
                            concerns:
                              description: The approval rules that apply.
                              type: array
                              maxItems: 12
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [code, message]
                                properties:
                                  code:
                                    description: The rule's code.
                                    type: string
                                    maxLength: 256
                                  message:
                                    description: What the rule found.
                                    type: string
                                    maxLength: 1024
                                  fact:
                                    description: >-
                                      The fact of the autonomy table for which it is evidence, such as WayBack.
                                    type: string
                                    maxLength: 256
                                  warns:
                                    description: Whether this is evidence that the fix may do harm or may not help.
                                    type: boolean
                            safeFixes:
                              description: >-
                                Only in plans of earlier releases: whether all approval rules applied, and the digest covers
                                this record.
                              type: boolean
                            waitSeconds:
                              description: >-
                                Only in plans of earlier releases: for AskThenApply, the time from the page's delivery to
                                the write.
                              type: integer
                              minimum: 1
                              maximum: 86400
                        revertsInvalidEdit:
                          description: >-
                            True if the plan reverts a demonstrably invalid edit, which an automatic undo must not restore.
                          type: boolean
                        blastRadius:
                          description: >-
                            Everything a plan affects besides the objects that its steps write. Empty fields are omitted.
                          type: object
                          x-kubernetes-map-type: atomic
                          properties:
                            dependants:
                              description: Workloads that read or depend on a written object.
                              type: array
                              maxItems: 64
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [dependency, healthy, kind, name, namespace]
                                properties:
                                  kind:
                                    description: Kind of the workload.
                                    type: string
                                    maxLength: 256
                                  namespace:
                                    description: Namespace of the workload.
                                    type: string
                                    maxLength: 256
                                  name:
                                    description: Name of the workload.
                                    type: string
                                    maxLength: 256
                                  dependency:
                                    description: How a workload depends on a written object.
                                    type: string
                                    enum: [Reader, VolumeUser, ScaleTarget, Backend, Client, Owner, Caller, Operand, Constrained]
                                  healthy:
                                    description: Whether none of its pods was failing when the plan was made.
                                    type: boolean
                            omittedDependants:
                              description: >-
                                Number of further dependants. Guards cover them; verification cannot, and is Inconclusive.
                              type: integer
                              minimum: 1
                            podsReplaced:
                              description: Number of pods that are replaced or removed.
                              type: integer
                              minimum: 1
                            minReadyPods:
                              description: >-
                                Fewest ready pods that the approver accepts. Set only if below minHealthyPercent or a PodDisruptionBudget.
                              type: integer
                              minimum: 0
                            localData:
                              description: Mount paths of emptyDir volumes whose data is lost with those pods.
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 256}
                            pendingConfig:
                              description: >-
                                ConfigMaps and Secrets, as Kind/name, with edits that take effect when the pods are replaced.
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 256}
                            untestedConfig:
                              description: ConfigMaps with edits since which every started pod has failed.
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 256}
                        delivery:
                          description: How the fix reaches a GitOps-managed object. Absent for a direct change.
                          type: string
                          enum: [PullRequest, Mitigate]
                        repositoryChange:
                          description: >-
                            The change to the repository. File contents are not stored, because they may hold secrets.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [branch, diff, digest, repository]
                          properties:
                            repository:
                              description: URL of the repository.
                              type: string
                              maxLength: 1024
                            branch:
                              description: The branch that the pull request targets.
                              type: string
                              maxLength: 256
                            digest:
                              description: >-
                                SHA-256 of the repository, the branch, and each file before and after the change.
                              type: string
                              maxLength: 256
                            diff:
                              description: Redacted unified diff.
                              type: string
                              maxLength: 8192
                            warnings:
                              description: Caveats for approvers and reviewers.
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                            pauses:
                              description: >-
                                The reconciler to pause before the cluster is patched. Absent if nothing is paused.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [apiVersion, kind, name]
                              properties:
                                apiVersion:
                                  description: API version of the object, for example apps/v1.
                                  type: string
                                  maxLength: 256
                                kind:
                                  description: Kind of the object, for example Deployment.
                                  type: string
                                  maxLength: 256
                                namespace:
                                  description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                  type: string
                                  maxLength: 256
                                name:
                                  description: Name of the object.
                                  type: string
                                  maxLength: 256
                                uid:
                                  description: >-
                                    UID of the object, which distinguishes it from a recreated object of the same name.
                                  type: string
                                  maxLength: 256
                                generation:
                                  description: metadata.generation at the time of writing.
                                  type: integer
                                  format: int64
                            manualSync:
                              description: The Application that a user must sync after the merge. It needs no pause.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [apiVersion, kind, name]
                              properties:
                                apiVersion:
                                  description: API version of the object, for example apps/v1.
                                  type: string
                                  maxLength: 256
                                kind:
                                  description: Kind of the object, for example Deployment.
                                  type: string
                                  maxLength: 256
                                namespace:
                                  description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                  type: string
                                  maxLength: 256
                                name:
                                  description: Name of the object.
                                  type: string
                                  maxLength: 256
                                uid:
                                  description: >-
                                    UID of the object, which distinguishes it from a recreated object of the same name.
                                  type: string
                                  maxLength: 256
                                generation:
                                  description: metadata.generation at the time of writing.
                                  type: integer
                                  format: int64
                            patchProblem:
                              description: Why the cluster is not patched although the policy allows it.
                              type: string
                              maxLength: 1024
                            editProblem:
                              description: >-
                                Why there is no pull request, so that a user must commit the fix. The digest and diff are
                                then empty.
                              type: string
                              maxLength: 1024
                            endsAtNextRevision:
                              description: >-
                                True if the repository cannot be read, and any new revision ends the pause, whether or not
                                it has a fix.
                              type: boolean
                            reverts:
                              description: The commit whose change is reverted.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [author, sha, subject, url]
                              properties:
                                sha:
                                  description: Commit ID.
                                  type: string
                                  maxLength: 256
                                author:
                                  description: Author, as written in the commit.
                                  type: string
                                  maxLength: 256
                                subject:
                                  description: First line of the commit message.
                                  type: string
                                  maxLength: 256
                                url:
                                  description: Link to the commit.
                                  type: string
                                  maxLength: 1024
                            otherChanges:
                              description: The other objects that the merge changes.
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                            environments:
                              description: The other environments that read an edited file.
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                        unreverted:
                          description: >-
                            The objects and fields that the reverted deployment also changed, and that stay. Not included
                            in the digest.
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 256}
                        summary:
                          description: Human-readable summary. Not included in the digest.
                          type: string
                          maxLength: 8192
                    pagedAt:
                      description: Start of the open page's escalation timers, which a proposed fix does not reset.
                      type: string
                      format: date-time
                    isWithdrawn:
                      description: True once an undo was started at the author's request.
                      type: boolean
                    verdict:
                      description: The result of a FixProposal.
                      type: string
                      enum: [Remediated, NoHarm, Refused, Rejected, Withdrawn, Undone, Unverified]
                    reason:
                      description: CamelCase reason for the verdict.
                      type: string
                      maxLength: 256
                    message:
                      description: Human-readable details.
                      type: string
                      maxLength: 1024
                cascade:
                  description: The root Incident that caused this one, and that this one waits or waited for.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [incident, since]
                  properties:
                    incident:
                      description: Namespace/name of the root Incident.
                      type: string
                      maxLength: 256
                    since:
                      description: When the wait began.
                      type: string
                      format: date-time
                    message:
                      description: The dependency chain between the two targets.
                      type: string
                      maxLength: 1024
                related:
                  description: >-
                    Another Incident of the namespace whose cause and plan probably apply to this one. It is only displayed.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [message, name]
                  properties:
                    name:
                      description: Name of the Incident.
                      type: string
                      maxLength: 256
                    message:
                      description: Its target, cause and plan.
                      type: string
                      maxLength: 1024
                    revertCommands:
                      description: The commands that revert the change which it suspects.
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 256}
                proposalsEnabled:
                  description: >-
                    True if the installation accepted FixProposals at the time of the diagnosis. It is only displayed.
                  type: boolean
                rootUid:
                  description: >-
                    UID of the Incident of a dependency that failed at the same time. It reveals no name from another namespace.
                  type: string
                  maxLength: 256
                coincidence:
                  description: >-
                    Set with the reason SharedCause if only the timing links the other failures, and this one has its own
                    errors.
                  type: string
                  maxLength: 1024
                assessment:
                  description: The detection agent's assessment.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [severity, state]
                  properties:
                    type:
                      description: Always Assessment.
                      type: string
                      enum: [Assessment]
                    state:
                      description: Whether the symptom is present. Unknown when it could not be read.
                      type: string
                      enum: [Firing, Flapping, Gone, Unknown]
                    severity:
                      description: Severity as assessed by the detection agent.
                      type: string
                      enum: [Critical, Warning, Info]
                    storm:
                      description: Part of an alert storm.
                      type: boolean
                    target:
                      description: The workload identified by the detection agent.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [apiVersion, kind, name]
                      properties:
                        apiVersion:
                          description: API version of the object, for example apps/v1.
                          type: string
                          maxLength: 256
                        kind:
                          description: Kind of the object, for example Deployment.
                          type: string
                          maxLength: 256
                        namespace:
                          description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                          type: string
                          maxLength: 256
                        name:
                          description: Name of the object.
                          type: string
                          maxLength: 256
                        uid:
                          description: >-
                            UID of the object, which distinguishes it from a recreated object of the same name.
                          type: string
                          maxLength: 256
                        generation:
                          description: metadata.generation at the time of writing.
                          type: integer
                          format: int64
                    message:
                      description: Human-readable details.
                      type: string
                      maxLength: 1024
                    evidence:
                      description: Supporting evidence.
                      type: array
                      maxItems: 12
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [kind, ref]
                        properties:
                          kind:
                            description: Where the fact was read.
                            type: string
                            enum: [Object, Event, Metric, Log, Alert, Note]
                          ref:
                            description: >-
                              Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container
                              of a log, or the alert's name.
                            type: string
                            maxLength: 1024
                          path:
                            description: Field path in the object, the Event's reason, or the log line number.
                            type: string
                            maxLength: 1024
                          value:
                            description: The observed field value, measurement with unit, or log line.
                            type: string
                            maxLength: 1024
                          resourceVersion:
                            description: resourceVersion at which the object was read.
                            type: string
                            maxLength: 256
                hypotheses:
                  description: The diagnosis agent's hypotheses, most likely first, updated with the result of a revert.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [cause, confidence, summary]
                    properties:
                      cause:
                        description: Category; runbooks match on it.
                        type: string
                        enum: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating,
                          UnschedulableResources, UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, VolumeClaimPending,
                          NodeCordoned, ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable, ConfigMissing, VolumeMountFailed,
                          PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged, HarmfulChange,
                          RolloutStuck, WorkInProgress, MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured, ReplicaDegraded,
                          AppNotAnswering, ApplicationError, PortConflict, VolumePermissionDenied, VolumeFull, ResourceLimitReached,
                          RBACForbidden, ScaledToZero, ReplicasChanged, RemovedByController, TargetGone, ServiceSelectsNothing,
                          ServiceWrongPort, ServiceProtocolMismatch, DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure,
                          TLSCertificateInvalid, NetworkPolicyBlocks, DependencyDown, FaultInjected, DatabaseConnectionsExhausted,
                          DatabaseCredentialsInvalid, DatabaseReadOnly, DatabaseLockContention, ReplicationLag, CacheMemoryExhausted,
                          MessageQueueBacklog, ConsumerStalled, CPUThrottled, CPUSaturated, DiskSaturated, NetworkLatency,
                          PacketLoss, TrafficSurge, DependencySlow, HPAAtMaximum, HPACannotScale, JobFailed, CronJobFailing,
                          DisruptionBlocked, NodeNotReady, NodePressure, NodeFaulty, KubeletDown, ContainerRuntimeDown, KubeProxyDown,
                          NetworkPluginDown, NodeClockSkewed, SchedulerDown, ControlPlaneDown, CustomResourceFailed, ReconciliationPaused,
                          ExhaustionPredicted, Unknown]
                      object:
                        description: The object that is the cause, when that is not the target itself.
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [apiVersion, kind, name]
                        properties:
                          apiVersion:
                            description: API version of the object, for example apps/v1.
                            type: string
                            maxLength: 256
                          kind:
                            description: Kind of the object, for example Deployment.
                            type: string
                            maxLength: 256
                          namespace:
                            description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                            type: string
                            maxLength: 256
                          name:
                            description: Name of the object.
                            type: string
                            maxLength: 256
                          uid:
                            description: >-
                              UID of the object, which distinguishes it from a recreated object of the same name.
                            type: string
                            maxLength: 256
                          generation:
                            description: metadata.generation at the time of writing.
                            type: integer
                            format: int64
                      confidence:
                        description: Confidence in percent.
                        type: integer
                        minimum: 0
                        maximum: 100
                      summary:
                        description: One-sentence summary of the cause.
                        type: string
                        maxLength: 1024
                      evidence:
                        description: Supporting evidence.
                        type: array
                        maxItems: 12
                        x-kubernetes-list-type: atomic
                        items:
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [kind, ref]
                          properties:
                            kind:
                              description: Where the fact was read.
                              type: string
                              enum: [Object, Event, Metric, Log, Alert, Note]
                            ref:
                              description: >-
                                Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container
                                of a log, or the alert's name.
                              type: string
                              maxLength: 1024
                            path:
                              description: Field path in the object, the Event's reason, or the log line number.
                              type: string
                              maxLength: 1024
                            value:
                              description: The observed field value, measurement with unit, or log line.
                              type: string
                              maxLength: 1024
                            resourceVersion:
                              description: resourceVersion at which the object was read.
                              type: string
                              maxLength: 256
                      facts:
                        description: Parameters that runbooks may refer to as ${facts.NAME}.
                        type: object
                        maxProperties: 64
                        additionalProperties: {type: string, maxLength: 256}
                      analyser:
                        description: Name of the analyser that produced the hypothesis.
                        type: string
                        maxLength: 256
                      checks:
                        description: Checks that passed or failed. A check that the evidence cannot decide is omitted.
                        type: array
                        maxItems: 4
                        x-kubernetes-list-type: atomic
                        items:
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [message, name, passed]
                          properties:
                            name:
                              description: The check.
                              type: string
                              enum: [StillTrue, ExplainsSymptom, DiffersFromBaseline, AdviceSafe]
                            passed:
                              description: >-
                                False if the evidence contradicts the hypothesis or, for AdviceSafe, if the advice had to
                                be amended.
                              type: boolean
                            message:
                              description: The observation that decided the check.
                              type: string
                              maxLength: 256
                      brief:
                        description: >-
                          The parts of a hypothesis from which an escalation is built. They are only displayed.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          symptom:
                            description: The measured symptom.
                            type: string
                            maxLength: 256
                          cause:
                            description: >-
                              The summary without the symptom, if they differ. For the cause Unknown, the leads.
                            type: string
                            maxLength: 1024
                          suspect:
                            description: >-
                              The object to inspect first, if the cause is Unknown or may have damaged another object.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [apiVersion, kind, name]
                            properties:
                              apiVersion:
                                description: API version of the object, for example apps/v1.
                                type: string
                                maxLength: 256
                              kind:
                                description: Kind of the object, for example Deployment.
                                type: string
                                maxLength: 256
                              namespace:
                                description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                type: string
                                maxLength: 256
                              name:
                                description: Name of the object.
                                type: string
                                maxLength: 256
                              uid:
                                description: >-
                                  UID of the object, which distinguishes it from a recreated object of the same name.
                                type: string
                                maxLength: 256
                              generation:
                                description: metadata.generation at the time of writing.
                                type: integer
                                format: int64
                          advice:
                            description: For the cause Unknown, the advice on a quoted error.
                            type: string
                            maxLength: 256
                          command:
                            description: The command in the fact remedy.
                            type: string
                            maxLength: 1024
                          sentences:
                            description: >-
                              The cause or the leads as the sentences of a page, the main one first. Without it, they are
                              shown whole.
                            type: array
                            maxItems: 10
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 1024}
                          commands:
                            description: The further commands in the advice.
                            type: array
                            maxItems: 10
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          placeholders:
                            description: The words in those commands that a user must replace.
                            type: array
                            maxItems: 10
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                      explanation:
                        description: The result of comparing a hypothesis with the failure.
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [certainty]
                        properties:
                          certainty:
                            description: >-
                              How well a hypothesis explains the failure. A Remark is a finding that does not explain it.
                            type: string
                            enum: [Confirmed, Suspected, NotIdentified, Remark, Refuted]
                          reason:
                            description: The row of the cause table that decided the certainty.
                            type: string
                            maxLength: 256
                          error:
                            description: The error that belongs to the failure. Omitted if none does.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [kind, ref]
                            properties:
                              kind:
                                description: Where the fact was read.
                                type: string
                                enum: [Object, Event, Metric, Log, Alert, Note]
                              ref:
                                description: >-
                                  Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container
                                  of a log, or the alert's name.
                                type: string
                                maxLength: 1024
                              path:
                                description: Field path in the object, the Event's reason, or the log line number.
                                type: string
                                maxLength: 1024
                              value:
                                description: The observed field value, measurement with unit, or log line.
                                type: string
                                maxLength: 1024
                              resourceVersion:
                                description: resourceVersion at which the object was read.
                                type: string
                                maxLength: 256
                          link:
                            description: Why the cause explains the failure, or why it does not.
                            type: string
                            maxLength: 256
                          scope:
                            description: >-
                              What the failing requests or pods have in common: a route, a revision, a node or a zone.
                            type: string
                            maxLength: 256
                          command:
                            description: >-
                              A read-only command whose output would confirm a suspected cause, or narrow down a confirmed
                              one.
                            type: string
                            maxLength: 256
                          reading:
                            description: How to read the command's output.
                            type: string
                            maxLength: 256
                          specifics:
                            description: The Secret, key, revision or dependency that the advice does not name.
                            type: string
                            maxLength: 256
                          path:
                            description: >-
                              The objects from the target to the suspect, as they were when diagnosed. It is only displayed.
                            type: array
                            maxItems: 6
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [ref]
                              properties:
                                ref:
                                  description: Kind/namespace/name, or Kind/name for a cluster-scoped object.
                                  type: string
                                  maxLength: 1024
                                health:
                                  description: >-
                                    The health when diagnosed; Degraded is ready but failing. Omitted if the kind has no health.
                                  type: string
                                  enum: [Ready, Completed, Degraded, Unhealthy, ScaledToZero, Unknown]
                                change:
                                  description: >-
                                    The suspected change of the object, or else its latest recent one. It never has the changed
                                    values.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [at, kind]
                                  properties:
                                    kind:
                                      description: >-
                                        The kind of change. Reconfigured means that a ConfigMap or Secret that it reads was
                                        written.
                                      type: string
                                      enum: [Released, Restarted, Scaled, Edited, Reconfigured, Created, Deleted]
                                    at:
                                      description: When the change was written.
                                      type: string
                                      format: date-time
                                edge:
                                  description: >-
                                    The edge to the next object. Omitted for the last object, and if no dependency is known.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [kind]
                                  properties:
                                    kind:
                                      description: >-
                                        How the object is related to the next one. Indirect stands for objects that are omitted.
                                      type: string
                                      enum: [Calls, CalledBy, Consumes, ConsumedBy, Produces, ProducedBy, SharesStore, Uses,
                                        RunsOn, AffectedBy, Indirect]
                                    source:
                                      description: >-
                                        Where the dependency was found. Omitted for an edge that is not in the dependency
                                        graph.
                                      type: string
                                      enum: [Settings, Routes, Metrics, Traces, Logs, KEDA, HPA, ServiceProfile]
                                    implied:
                                      description: >-
                                        True if the evidence only suggests the edge, as a variable's name or a common Secret
                                        does.
                                      type: boolean
                gaps:
                  description: Evidence that could not be read.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items: {type: string, maxLength: 1024}
                ruleMatches:
                  description: Advice from the namespace's DiagnosisRules. It is only displayed.
                  type: array
                  maxItems: 4
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [object, quote, rule]
                    properties:
                      rule:
                        description: Name of the DiagnosisRule.
                        type: string
                        maxLength: 256
                      meaning:
                        description: The message's meaning, according to the rule.
                        type: string
                        maxLength: 256
                      remedy:
                        description: The rule's advice.
                        type: string
                        maxLength: 256
                      link:
                        description: URL of further instructions.
                        type: string
                        maxLength: 256
                      noise:
                        description: True if the rule marks the message as known noise.
                        type: boolean
                      object:
                        description: Kind/namespace/name of the object that the message is about.
                        type: string
                        maxLength: 256
                      quote:
                        description: The matched message, redacted.
                        type: string
                        maxLength: 256
                outage:
                  description: 'For a prediction: the Incident that an alert later opened for the same target.'
                  type: string
                  maxLength: 256
                hitRate:
                  description: 'For a prediction: the namespace''s record for the same resource, as hits/decided.'
                  type: string
                  maxLength: 256
                forecast:
                  description: The prediction agent's forecast.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [abstained]
                  properties:
                    type:
                      description: Always Forecast.
                      type: string
                      enum: [Forecast]
                    abstained:
                      description: True if there were too few samples for a forecast; message gives the count.
                      type: boolean
                    series:
                      description: The series that drives the forecast.
                      type: string
                      maxLength: 1024
                    current:
                      description: Current value of the series, with its unit.
                      type: string
                      maxLength: 256
                    limit:
                      description: The value at which the resource is exhausted, with its unit.
                      type: string
                      maxLength: 256
                    slopePerHour:
                      description: Robust trend, in the series' unit per hour.
                      type: string
                      maxLength: 256
                    exhaustionSeconds:
                      description: >-
                        Estimated seconds from the statement until exhaustion. Omitted if no exhaustion is forecast.
                      type: integer
                    exhaustionLowSeconds:
                      description: Lower end of the interval, in seconds.
                      type: integer
                    exhaustionHighSeconds:
                      description: Upper end of the interval, in seconds.
                      type: integer
                    headroom:
                      description: Limit minus usage as a plain number. Verification compares against it.
                      type: string
                      maxLength: 256
                    slopePerSecond:
                      description: The growth as a plain number. Verification of a revert compares against it.
                      type: string
                      maxLength: 256
                    restartGainSeconds:
                      description: Estimated seconds until restarted containers are back at the current value.
                      type: integer
                    revisions:
                      description: Usage by container age. Set for a rising series of a workload's container.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [curves]
                      properties:
                        curves:
                          description: The first curve is the container that is forecast to run out.
                          type: array
                          maxItems: 3
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [ageSeconds, permille, pod, revision]
                            properties:
                              revision:
                                description: The number of the workload's revision.
                                type: integer
                              pod:
                                description: The name of the container's pod.
                                type: string
                                maxLength: 256
                              isPrevious:
                                description: True for the revision before the current release.
                                type: boolean
                              hasCrashed:
                                description: True if the container exited after the last sample.
                                type: boolean
                              isAgeUnknown:
                                description: >-
                                  True if the container is older than the history. The curve then shows its last samples.
                                type: boolean
                              ageSeconds:
                                description: The container's age at each sample.
                                type: array
                                maxItems: 40
                                x-kubernetes-list-type: atomic
                                items: {type: integer}
                              permille:
                                description: The usage at each sample, in thousandths of the current limit.
                                type: array
                                maxItems: 40
                                x-kubernetes-list-type: atomic
                                items: {type: integer}
                        exhaustionPermille:
                          description: >-
                            The usage at which it runs out. Below 1000 if earlier containers crashed before the limit.
                          type: integer
                        isReleaseSuspected:
                          description: >-
                            True if the current release grows and the previous revision did not, under similar load.
                          type: boolean
                        message:
                          description: The result of the comparison. Empty if the workload has no previous revision.
                          type: string
                          maxLength: 256
                    at:
                      description: Time from which the seconds are counted. Set for the series in spec.prediction.
                      type: string
                      format: date-time
                    message:
                      description: Human-readable details.
                      type: string
                      maxLength: 1024
                    evidence:
                      description: Supporting evidence.
                      type: array
                      maxItems: 12
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [kind, ref]
                        properties:
                          kind:
                            description: Where the fact was read.
                            type: string
                            enum: [Object, Event, Metric, Log, Alert, Note]
                          ref:
                            description: >-
                              Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container
                              of a log, or the alert's name.
                            type: string
                            maxLength: 1024
                          path:
                            description: Field path in the object, the Event's reason, or the log line number.
                            type: string
                            maxLength: 1024
                          value:
                            description: The observed field value, measurement with unit, or log line.
                            type: string
                            maxLength: 1024
                          resourceVersion:
                            description: resourceVersion at which the object was read.
                            type: string
                            maxLength: 256
                story:
                  description: The communication agent's human-readable summary.
                  type: string
                  maxLength: 8192
                mode:
                  description: 'Mode of the policy in force: Observe, Approve or Auto.'
                  type: string
                  maxLength: 256
                policy:
                  description: Name of the RemediationPolicy in force; empty when none matches, which means Observe.
                  type: string
                  maxLength: 256
                planningSerial:
                  description: Incremented each time new plans are requested.
                  type: integer
                  minimum: 0
                proposer:
                  description: Role of the agent that proposes plans. Absent until the resolution agent is replaced.
                  type: string
                  enum: [detection, diagnosis, prediction, resolution, communication, verification]
                doubts:
                  description: Cause/runbook pairs that failed more often than they helped.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items: {type: string, maxLength: 256}
                doubted:
                  description: The Runbooks in doubts that apply to a cause of this Incident.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items: {type: string, maxLength: 256}
                plan:
                  description: 'The current plan: under vote, awaiting approval or executed.'
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [cause, issuedAt, object, risk, runbook, steps]
                  properties:
                    digest:
                      description: SHA-256 of the canonical JSON of all other fields except summary and unreverted.
                      type: string
                      pattern: ^(sha256:[0-9a-f]{64})?$
                    incidentUid:
                      description: UID of the Incident that the plan is for.
                      type: string
                      maxLength: 256
                    issuedAt:
                      description: >-
                        Time the plan was created. An input to the actions, so that steps can be recomputed exactly.
                      type: string
                      format: date-time
                    runbook:
                      description: Name of the source Runbook.
                      type: string
                      maxLength: 256
                    cause:
                      description: The cause that the plan addresses. Unknown if the Runbook matched only a symptom.
                      type: string
                      enum: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating,
                        UnschedulableResources, UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, VolumeClaimPending,
                        NodeCordoned, ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable, ConfigMissing, VolumeMountFailed,
                        PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged, HarmfulChange, RolloutStuck,
                        WorkInProgress, MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured, ReplicaDegraded, AppNotAnswering,
                        ApplicationError, PortConflict, VolumePermissionDenied, VolumeFull, ResourceLimitReached, RBACForbidden,
                        ScaledToZero, ReplicasChanged, RemovedByController, TargetGone, ServiceSelectsNothing, ServiceWrongPort,
                        ServiceProtocolMismatch, DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure, TLSCertificateInvalid,
                        NetworkPolicyBlocks, DependencyDown, FaultInjected, DatabaseConnectionsExhausted, DatabaseCredentialsInvalid,
                        DatabaseReadOnly, DatabaseLockContention, ReplicationLag, CacheMemoryExhausted, MessageQueueBacklog,
                        ConsumerStalled, CPUThrottled, CPUSaturated, DiskSaturated, NetworkLatency, PacketLoss, TrafficSurge,
                        DependencySlow, HPAAtMaximum, HPACannotScale, JobFailed, CronJobFailing, DisruptionBlocked, NodeNotReady,
                        NodePressure, NodeFaulty, KubeletDown, ContainerRuntimeDown, KubeProxyDown, NetworkPluginDown, NodeClockSkewed,
                        SchedulerDown, ControlPlaneDown, CustomResourceFailed, ReconciliationPaused, ExhaustionPredicted,
                        Unknown]
                    symptom:
                      description: The firing alert and the PromQL preconditions that the Runbook matched.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [alert]
                      properties:
                        alert:
                          description: Name of the alert.
                          type: string
                          maxLength: 256
                        labels:
                          description: The alert's labels that the Runbook uses.
                          type: object
                          maxProperties: 16
                          additionalProperties: {type: string, maxLength: 256}
                        scope:
                          description: The namespace label that is added to every selector.
                          type: object
                          maxProperties: 1
                          additionalProperties: {type: string, maxLength: 256}
                        promql:
                          description: The preconditions, as they are sent to Prometheus.
                          type: array
                          maxItems: 4
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [name, operator, query, threshold]
                            properties:
                              name:
                                description: Name of the check, unique in its list.
                                type: string
                                maxLength: 256
                              query:
                                description: PromQL expression, evaluated as an instant query.
                                type: string
                                minLength: 1
                                maxLength: 1024
                              operator:
                                description: 'Every sample must satisfy: value OPERATOR threshold.'
                                type: string
                                pattern: ^(<|<=|>|>=|==|!=)$
                              threshold:
                                description: Decimal number as text (no floats are stored).
                                type: string
                                pattern: ^-?[0-9]+(\.[0-9]+)?$
                    fixProposal:
                      description: The FixProposal that the steps come from, instead of a Runbook.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [author, name, reason, uid]
                      properties:
                        name:
                          description: Name of the FixProposal.
                          type: string
                          maxLength: 256
                        uid:
                          description: Its UID, which identifies its immutable steps.
                          type: string
                          maxLength: 256
                        author:
                          description: The user who submitted it.
                          type: string
                          maxLength: 256
                        reason:
                          description: The author's reason, redacted. It is untrusted text.
                          type: string
                          maxLength: 1024
                        submittedBy:
                          description: The MCP server, if it submitted the fix for the author.
                          type: string
                          maxLength: 256
                    object:
                      description: The object that the runbook was applied to.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [apiVersion, kind, name]
                      properties:
                        apiVersion:
                          description: API version of the object, for example apps/v1.
                          type: string
                          maxLength: 256
                        kind:
                          description: Kind of the object, for example Deployment.
                          type: string
                          maxLength: 256
                        namespace:
                          description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                          type: string
                          maxLength: 256
                        name:
                          description: Name of the object.
                          type: string
                          maxLength: 256
                        uid:
                          description: >-
                            UID of the object, which distinguishes it from a recreated object of the same name.
                          type: string
                          maxLength: 256
                        generation:
                          description: metadata.generation at the time of writing.
                          type: integer
                          format: int64
                    steps:
                      description: The writes, in order.
                      type: array
                      minItems: 1
                      maxItems: 28
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [action, name, risk, target, undo, verb]
                        properties:
                          name:
                            description: Name of the runbook's step.
                            type: string
                            maxLength: 256
                          action:
                            description: Name of the action.
                            type: string
                            enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod, CordonNode,
                              UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv, ExpandVolume,
                              DeleteJob, RunJob, LimitTraffic, RevertChange, AbortRollout, SetField, PatchObject, GitOpsProposal,
                              Escalate, RevertAsApprover, RollbackHelmRelease]
                          target:
                            description: The one object that is written to.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [apiVersion, kind, name]
                            properties:
                              apiVersion:
                                description: API version of the object, for example apps/v1.
                                type: string
                                maxLength: 256
                              kind:
                                description: Kind of the object, for example Deployment.
                                type: string
                                maxLength: 256
                              namespace:
                                description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                type: string
                                maxLength: 256
                              name:
                                description: Name of the object.
                                type: string
                                maxLength: 256
                              uid:
                                description: >-
                                  UID of the object, which distinguishes it from a recreated object of the same name.
                                type: string
                                maxLength: 256
                              generation:
                                description: metadata.generation at the time of writing.
                                type: integer
                                format: int64
                          parameters:
                            description: Parameters of the action.
                            type: object
                            maxProperties: 16
                            additionalProperties: {type: string, maxLength: 256}
                          verb:
                            description: Type of API request. None writes nothing and escalates instead.
                            type: string
                            enum: [Patch, Create, Delete, Evict, None, Delegate]
                          subresource:
                            description: Subresource to write, for example resize.
                            type: string
                            maxLength: 256
                          operations:
                            description: The JSON Patch to apply.
                            type: array
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [op, path]
                              properties:
                                op:
                                  description: Operation of RFC 6902.
                                  type: string
                                  enum: [add, replace, remove]
                                path:
                                  description: JSON Pointer (RFC 6901).
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: Canonical JSON text; left out for remove.
                                  type: string
                                  maxLength: 32768
                          preImage:
                            description: Values of the affected fields before the write.
                            type: array
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [path]
                              properties:
                                path:
                                  description: JSON Pointer (RFC 6901).
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: Canonical JSON text; left out when the field was absent.
                                  type: string
                                  maxLength: 32768
                          undo:
                            description: How to undo the step.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [possible]
                            properties:
                              possible:
                                description: Whether the step can be undone.
                                type: boolean
                              reason:
                                description: Why the step cannot be undone.
                                type: string
                                maxLength: 1024
                              operations:
                                description: JSON Patch that restores the pre-image.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [op, path]
                                  properties:
                                    op:
                                      description: Operation of RFC 6902.
                                      type: string
                                      enum: [add, replace, remove]
                                    path:
                                      description: JSON Pointer (RFC 6901).
                                      type: string
                                      maxLength: 1024
                                    value:
                                      description: Canonical JSON text; left out for remove.
                                      type: string
                                      maxLength: 32768
                          risk:
                            description: Low is undoable and local, High interrupts service or cannot be undone.
                            type: string
                            enum: [Low, Medium, High]
                          summary:
                            description: Human-readable details.
                            type: string
                            maxLength: 1024
                          job:
                            description: >-
                              The template and parameters of a custom fix. Commands are redacted and only displayed.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [alerts, deadlineSeconds, digest, fix, image, runbook, serviceAccount, template]
                            properties:
                              template:
                                description: Name of the CronJob, in the target's namespace.
                                type: string
                                maxLength: 256
                              digest:
                                description: Digest of the CronJob's UID, Job template and offer.
                                type: string
                                maxLength: 256
                              runbook:
                                description: The Runbook to which the template is offered.
                                type: string
                                maxLength: 256
                              alerts:
                                description: The alerts for which the template is offered.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items: {type: string, maxLength: 256}
                              variables:
                                description: The parameters, by environment variable.
                                type: object
                                maxProperties: 16
                                additionalProperties: {type: string, maxLength: 256}
                              deadlineSeconds:
                                description: Time limit of each Job.
                                type: integer
                                minimum: 1
                                maximum: 3600
                              image:
                                description: Image of the container.
                                type: string
                                maxLength: 1024
                              serviceAccount:
                                description: ServiceAccount of the pod.
                                type: string
                                maxLength: 256
                              check:
                                description: Command that must succeed before the fix starts.
                                type: string
                                maxLength: 2048
                              fix:
                                description: Command of the fix.
                                type: string
                                maxLength: 2048
                              undo:
                                description: Command that reverses the fix.
                                type: string
                                maxLength: 2048
                              environment:
                                description: >-
                                  The template's variables that the commands refer to, such as a script, as redacted NAME=value
                                  lines.
                                type: string
                                maxLength: 4096
                          delegation:
                            description: >-
                              A write with other credentials than the executor's. Either revert or helmRelease is set.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              revert:
                                description: >-
                                  Entries of the change journal to revert. They identify the object's versions without showing
                                  their content.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [changeType, changes, object, plural]
                                properties:
                                  object:
                                    description: The object that the approver writes.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [apiVersion, kind, name]
                                    properties:
                                      apiVersion:
                                        description: API version of the object, for example apps/v1.
                                        type: string
                                        maxLength: 256
                                      kind:
                                        description: Kind of the object, for example Deployment.
                                        type: string
                                        maxLength: 256
                                      namespace:
                                        description: >-
                                          Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                        type: string
                                        maxLength: 256
                                      name:
                                        description: Name of the object.
                                        type: string
                                        maxLength: 256
                                      uid:
                                        description: >-
                                          UID of the object, which distinguishes it from a recreated object of the same name.
                                        type: string
                                        maxLength: 256
                                      generation:
                                        description: metadata.generation at the time of writing.
                                        type: integer
                                        format: int64
                                  plural:
                                    description: The resource name of its kind.
                                    type: string
                                    maxLength: 256
                                  changeType:
                                    description: The net effect of the entries.
                                    type: string
                                    pattern: ^(Edited|Created|Deleted)$
                                  changes:
                                    description: The IDs of the entries, newest first.
                                    type: array
                                    minItems: 1
                                    maxItems: 10
                                    x-kubernetes-list-type: atomic
                                    items: {type: string, maxLength: 256}
                              helmRelease:
                                description: The release in the target's namespace whose last upgrade is rolled back.
                                type: string
                                maxLength: 256
                              account:
                                description: >-
                                  The lent ServiceAccount as which the Helm runner does that. Without one, kubectl incident
                                  approve writes.
                                type: string
                                maxLength: 256
                    verification:
                      description: How the fix is verified.
                      type: object
                      x-kubernetes-map-type: atomic
                      properties:
                        windowSeconds:
                          description: Length of the verification window in seconds.
                          type: integer
                          minimum: 5
                          maximum: 7200
                        settleSeconds:
                          description: >-
                            Grace period after the write, in seconds. Verification reaches no verdict during this time.
                          type: integer
                          minimum: 0
                          maximum: 3600
                        pollSeconds:
                          description: Interval between checks in seconds.
                          type: integer
                          minimum: 1
                          maximum: 600
                        workloadHealthy:
                          description: The workload must be healthy.
                          type: boolean
                        alertResolved:
                          description: The alert must have stopped firing.
                          type: boolean
                        promql:
                          description: >-
                            Additional PromQL checks that must pass. An empty result is Inconclusive, never Pass.
                          type: array
                          maxItems: 8
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [name, operator, query, threshold]
                            properties:
                              name:
                                description: Name of the check, unique in its list.
                                type: string
                                maxLength: 256
                              query:
                                description: PromQL expression, evaluated as an instant query.
                                type: string
                                minLength: 1
                                maxLength: 1024
                              operator:
                                description: 'Every sample must satisfy: value OPERATOR threshold.'
                                type: string
                                pattern: ^(<|<=|>|>=|==|!=)$
                              threshold:
                                description: Decimal number as text (no floats are stored).
                                type: string
                                pattern: ^-?[0-9]+(\.[0-9]+)?$
                    risk:
                      description: The highest risk of its steps.
                      type: string
                      enum: [Low, Medium, High]
                    proposalOnly:
                      description: 'True for a GitOps-managed target: the plan is recommended but never executed.'
                      type: boolean
                    proposalReason:
                      description: Why the plan is only a proposal.
                      type: string
                      maxLength: 1024
                    approvalReason:
                      description: Why the plan needs approval even in mode Auto, for display. autonomy.decision decides.
                      type: string
                      maxLength: 1024
                    autonomy:
                      description: Whether mode Auto applies the plan or asks first, and why.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [author, decision, disruption, harm, intent, link, reason, rule, wayBack]
                      properties:
                        decision:
                          description: The answer for mode Auto.
                          type: string
                          enum: [Withdraw, Report, Ask, AskThenApply, Apply]
                        withSafeFixes:
                          description: 'Only in plans of earlier releases: the answer under the preset auto.'
                          type: string
                          enum: [Withdraw, Report, Ask, AskThenApply, Apply]
                        rule:
                          description: The deciding row of the autonomy table.
                          type: string
                          maxLength: 256
                        reason:
                          description: The deciding reason, with its evidence.
                          type: string
                          maxLength: 1024
                        harm:
                          description: 'The cost of waiting: Down, Serious, Mild, Blocked, Forecast or Unknown.'
                          type: string
                          maxLength: 256
                        link:
                          description: >-
                            How the plan's object is tied to the failure: Proven, Fitting, Timing, Shared or Refuted.
                          type: string
                          maxLength: 256
                        wayBack:
                          description: >-
                            Whether the state that the plan leads to works with today's data and callers: Safe (proven), Declared,
                            Undeclared, Unknown, Doubtful or Unsafe.
                          type: string
                          maxLength: 256
                        proof:
                          description: >-
                            The row of the table of proofs for the least safe write, such as NeverServed, Declared or Undeclared.
                          type: string
                          maxLength: 256
                        declareCommand:
                          description: If the plan lacks only the owner's declaration, the command that gives it.
                          type: string
                          maxLength: 1024
                        intent:
                          description: 'Whether the reverted change may protect something: Ordinary or Protective.'
                          type: string
                          maxLength: 256
                        disruption:
                          description: 'The effect on pods that serve successfully: None, Rolling or Serving.'
                          type: string
                          maxLength: 256
                        author:
                          description: 'The source of the plan: Operator, Team or Proposer.'
                          type: string
                          maxLength: 256
                        consent:
                          description: 'Whether the fix may run without an approver: Given, Withheld or Required.'
                          type: string
                          maxLength: 256
                        concerns:
                          description: The approval rules that apply.
                          type: array
                          maxItems: 12
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [code, message]
                            properties:
                              code:
                                description: The rule's code.
                                type: string
                                maxLength: 256
                              message:
                                description: What the rule found.
                                type: string
                                maxLength: 1024
                              fact:
                                description: The fact of the autonomy table for which it is evidence, such as WayBack.
                                type: string
                                maxLength: 256
                              warns:
                                description: Whether this is evidence that the fix may do harm or may not help.
                                type: boolean
                        safeFixes:
                          description: >-
                            Only in plans of earlier releases: whether all approval rules applied, and the digest covers this
                            record.
                          type: boolean
                        waitSeconds:
                          description: >-
                            Only in plans of earlier releases: for AskThenApply, the time from the page's delivery to the
                            write.
                          type: integer
                          minimum: 1
                          maximum: 86400
                    revertsInvalidEdit:
                      description: >-
                        True if the plan reverts a demonstrably invalid edit, which an automatic undo must not restore.
                      type: boolean
                    blastRadius:
                      description: >-
                        Everything a plan affects besides the objects that its steps write. Empty fields are omitted.
                      type: object
                      x-kubernetes-map-type: atomic
                      properties:
                        dependants:
                          description: Workloads that read or depend on a written object.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [dependency, healthy, kind, name, namespace]
                            properties:
                              kind:
                                description: Kind of the workload.
                                type: string
                                maxLength: 256
                              namespace:
                                description: Namespace of the workload.
                                type: string
                                maxLength: 256
                              name:
                                description: Name of the workload.
                                type: string
                                maxLength: 256
                              dependency:
                                description: How a workload depends on a written object.
                                type: string
                                enum: [Reader, VolumeUser, ScaleTarget, Backend, Client, Owner, Caller, Operand, Constrained]
                              healthy:
                                description: Whether none of its pods was failing when the plan was made.
                                type: boolean
                        omittedDependants:
                          description: >-
                            Number of further dependants. Guards cover them; verification cannot, and is Inconclusive.
                          type: integer
                          minimum: 1
                        podsReplaced:
                          description: Number of pods that are replaced or removed.
                          type: integer
                          minimum: 1
                        minReadyPods:
                          description: >-
                            Fewest ready pods that the approver accepts. Set only if below minHealthyPercent or a PodDisruptionBudget.
                          type: integer
                          minimum: 0
                        localData:
                          description: Mount paths of emptyDir volumes whose data is lost with those pods.
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 256}
                        pendingConfig:
                          description: >-
                            ConfigMaps and Secrets, as Kind/name, with edits that take effect when the pods are replaced.
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 256}
                        untestedConfig:
                          description: ConfigMaps with edits since which every started pod has failed.
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 256}
                    delivery:
                      description: How the fix reaches a GitOps-managed object. Absent for a direct change.
                      type: string
                      enum: [PullRequest, Mitigate]
                    repositoryChange:
                      description: >-
                        The change to the repository. File contents are not stored, because they may hold secrets.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [branch, diff, digest, repository]
                      properties:
                        repository:
                          description: URL of the repository.
                          type: string
                          maxLength: 1024
                        branch:
                          description: The branch that the pull request targets.
                          type: string
                          maxLength: 256
                        digest:
                          description: SHA-256 of the repository, the branch, and each file before and after the change.
                          type: string
                          maxLength: 256
                        diff:
                          description: Redacted unified diff.
                          type: string
                          maxLength: 8192
                        warnings:
                          description: Caveats for approvers and reviewers.
                          type: array
                          maxItems: 8
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 1024}
                        pauses:
                          description: >-
                            The reconciler to pause before the cluster is patched. Absent if nothing is paused.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [apiVersion, kind, name]
                          properties:
                            apiVersion:
                              description: API version of the object, for example apps/v1.
                              type: string
                              maxLength: 256
                            kind:
                              description: Kind of the object, for example Deployment.
                              type: string
                              maxLength: 256
                            namespace:
                              description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                              type: string
                              maxLength: 256
                            name:
                              description: Name of the object.
                              type: string
                              maxLength: 256
                            uid:
                              description: >-
                                UID of the object, which distinguishes it from a recreated object of the same name.
                              type: string
                              maxLength: 256
                            generation:
                              description: metadata.generation at the time of writing.
                              type: integer
                              format: int64
                        manualSync:
                          description: The Application that a user must sync after the merge. It needs no pause.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [apiVersion, kind, name]
                          properties:
                            apiVersion:
                              description: API version of the object, for example apps/v1.
                              type: string
                              maxLength: 256
                            kind:
                              description: Kind of the object, for example Deployment.
                              type: string
                              maxLength: 256
                            namespace:
                              description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                              type: string
                              maxLength: 256
                            name:
                              description: Name of the object.
                              type: string
                              maxLength: 256
                            uid:
                              description: >-
                                UID of the object, which distinguishes it from a recreated object of the same name.
                              type: string
                              maxLength: 256
                            generation:
                              description: metadata.generation at the time of writing.
                              type: integer
                              format: int64
                        patchProblem:
                          description: Why the cluster is not patched although the policy allows it.
                          type: string
                          maxLength: 1024
                        editProblem:
                          description: >-
                            Why there is no pull request, so that a user must commit the fix. The digest and diff are then
                            empty.
                          type: string
                          maxLength: 1024
                        endsAtNextRevision:
                          description: >-
                            True if the repository cannot be read, and any new revision ends the pause, whether or not it
                            has a fix.
                          type: boolean
                        reverts:
                          description: The commit whose change is reverted.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [author, sha, subject, url]
                          properties:
                            sha:
                              description: Commit ID.
                              type: string
                              maxLength: 256
                            author:
                              description: Author, as written in the commit.
                              type: string
                              maxLength: 256
                            subject:
                              description: First line of the commit message.
                              type: string
                              maxLength: 256
                            url:
                              description: Link to the commit.
                              type: string
                              maxLength: 1024
                        otherChanges:
                          description: The other objects that the merge changes.
                          type: array
                          maxItems: 32
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 1024}
                        environments:
                          description: The other environments that read an edited file.
                          type: array
                          maxItems: 32
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 1024}
                    unreverted:
                      description: >-
                        The objects and fields that the reverted deployment also changed, and that stay. Not included in the
                        digest.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 256}
                    summary:
                      description: Human-readable summary. Not included in the digest.
                      type: string
                      maxLength: 8192
                rejectedPlans:
                  description: Runbooks that matched the cause but were rejected in the latest planning round.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [reason, runbook]
                    properties:
                      runbook:
                        description: Name of the Runbook.
                        type: string
                        maxLength: 256
                      reason:
                        description: CamelCase reason of the guard or precondition that rejected it.
                        type: string
                        maxLength: 256
                      message:
                        description: Human-readable explanation.
                        type: string
                        maxLength: 1024
                      missingActions:
                        description: The actions that the policy lacks, if the Runbook fits otherwise.
                        type: array
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                        items: {type: string, maxLength: 256}
                claimedBy:
                  description: User whose claim the coordinator has acknowledged.
                  type: string
                  maxLength: 256
                consensus:
                  description: The current voting round and the history of earlier rounds.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    round:
                      description: The current round; 0 before the first.
                      type: integer
                      minimum: 0
                      maximum: 16
                    planDigest:
                      description: Digest of the plan that is voted on.
                      type: string
                      maxLength: 256
                    members:
                      description: All agents eligible to vote. Fixed while the round is open.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [agent]
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [agent, keyIds, role]
                        properties:
                          agent:
                            description: Name of the Agent.
                            type: string
                            maxLength: 256
                          role:
                            description: Role of the Agent.
                            type: string
                            maxLength: 256
                          keyIds:
                            description: IDs of the agent's keys that are valid in this round.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          quarantined:
                            description: >-
                              A quarantined member is included when computing the quorum, but its vote is ignored.
                            type: boolean
                    faults:
                      description: Number of Byzantine members tolerated (f).
                      type: integer
                    quorum:
                      description: Number of matching votes required for a decision.
                      type: integer
                    openedAt:
                      description: When the round was opened.
                      type: string
                      format: date-time
                    deadline:
                      description: Time the round expires.
                      type: string
                      format: date-time
                    decision:
                      description: State of the round.
                      type: string
                      enum: [Open, Certified, Rejected, Expired, Stale, Outdated]
                    votes:
                      description: The votes that were verified, with their envelopes.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [agent]
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [agent, at, decision, envelope, reason, role]
                        properties:
                          agent:
                            description: Name of the Agent.
                            type: string
                            maxLength: 256
                          role:
                            description: Role of the Agent.
                            type: string
                            maxLength: 256
                          decision:
                            description: The vote.
                            type: string
                            enum: [Approve, Reject, Abstain]
                          reason:
                            description: CamelCase reason.
                            type: string
                            maxLength: 256
                          message:
                            description: Human-readable details.
                            type: string
                            maxLength: 1024
                          at:
                            description: Time the vote was signed.
                            type: string
                            format: date-time
                          envelope:
                            description: The signed DSSE envelope as JSON text.
                            type: string
                            maxLength: 65536
                    certificate:
                      description: Proof that a quorum approved the plan; kubectl incident verify checks it offline.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [envelopes, expiresAt, faults, incidentUid, issuedAt, members, planDigest, quorum, round]
                      properties:
                        incidentUid:
                          description: UID of the Incident.
                          type: string
                          maxLength: 256
                        round:
                          description: Round number.
                          type: integer
                          minimum: 1
                          maximum: 16
                        planDigest:
                          description: Digest of the plan that was approved.
                          type: string
                          maxLength: 256
                        members:
                          description: All agents eligible to vote in the round.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys: [agent]
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [agent, keyIds, role]
                            properties:
                              agent:
                                description: Name of the Agent.
                                type: string
                                maxLength: 256
                              role:
                                description: Role of the Agent.
                                type: string
                                maxLength: 256
                              keyIds:
                                description: IDs of the agent's keys that are valid in this round.
                                type: array
                                maxItems: 4
                                x-kubernetes-list-type: atomic
                                items: {type: string, maxLength: 256}
                              quarantined:
                                description: >-
                                  A quarantined member is included when computing the quorum, but its vote is ignored.
                                type: boolean
                        faults:
                          description: Number of Byzantine members tolerated (f).
                          type: integer
                        quorum:
                          description: Number of approvals required.
                          type: integer
                        issuedAt:
                          description: Time the certificate was issued.
                          type: string
                          format: date-time
                        expiresAt:
                          description: Expiry of the certificate, which is the earliest expiry of its votes.
                          type: string
                          format: date-time
                        envelopes:
                          description: 'The approving votes: DSSE envelopes as JSON text.'
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 65536}
                    certifiedPlan:
                      description: >-
                        The certificate's plan, if status.plan has been replaced by one that is not yet voted on.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [cause, issuedAt, object, risk, runbook, steps]
                      properties:
                        digest:
                          description: SHA-256 of the canonical JSON of all other fields except summary and unreverted.
                          type: string
                          pattern: ^(sha256:[0-9a-f]{64})?$
                        incidentUid:
                          description: UID of the Incident that the plan is for.
                          type: string
                          maxLength: 256
                        issuedAt:
                          description: >-
                            Time the plan was created. An input to the actions, so that steps can be recomputed exactly.
                          type: string
                          format: date-time
                        runbook:
                          description: Name of the source Runbook.
                          type: string
                          maxLength: 256
                        cause:
                          description: The cause that the plan addresses. Unknown if the Runbook matched only a symptom.
                          type: string
                          enum: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating,
                            UnschedulableResources, UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, VolumeClaimPending,
                            NodeCordoned, ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable, ConfigMissing, VolumeMountFailed,
                            PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged, HarmfulChange,
                            RolloutStuck, WorkInProgress, MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured, ReplicaDegraded,
                            AppNotAnswering, ApplicationError, PortConflict, VolumePermissionDenied, VolumeFull, ResourceLimitReached,
                            RBACForbidden, ScaledToZero, ReplicasChanged, RemovedByController, TargetGone, ServiceSelectsNothing,
                            ServiceWrongPort, ServiceProtocolMismatch, DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure,
                            TLSCertificateInvalid, NetworkPolicyBlocks, DependencyDown, FaultInjected, DatabaseConnectionsExhausted,
                            DatabaseCredentialsInvalid, DatabaseReadOnly, DatabaseLockContention, ReplicationLag, CacheMemoryExhausted,
                            MessageQueueBacklog, ConsumerStalled, CPUThrottled, CPUSaturated, DiskSaturated, NetworkLatency,
                            PacketLoss, TrafficSurge, DependencySlow, HPAAtMaximum, HPACannotScale, JobFailed, CronJobFailing,
                            DisruptionBlocked, NodeNotReady, NodePressure, NodeFaulty, KubeletDown, ContainerRuntimeDown,
                            KubeProxyDown, NetworkPluginDown, NodeClockSkewed, SchedulerDown, ControlPlaneDown, CustomResourceFailed,
                            ReconciliationPaused, ExhaustionPredicted, Unknown]
                        symptom:
                          description: The firing alert and the PromQL preconditions that the Runbook matched.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [alert]
                          properties:
                            alert:
                              description: Name of the alert.
                              type: string
                              maxLength: 256
                            labels:
                              description: The alert's labels that the Runbook uses.
                              type: object
                              maxProperties: 16
                              additionalProperties: {type: string, maxLength: 256}
                            scope:
                              description: The namespace label that is added to every selector.
                              type: object
                              maxProperties: 1
                              additionalProperties: {type: string, maxLength: 256}
                            promql:
                              description: The preconditions, as they are sent to Prometheus.
                              type: array
                              maxItems: 4
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [name, operator, query, threshold]
                                properties:
                                  name:
                                    description: Name of the check, unique in its list.
                                    type: string
                                    maxLength: 256
                                  query:
                                    description: PromQL expression, evaluated as an instant query.
                                    type: string
                                    minLength: 1
                                    maxLength: 1024
                                  operator:
                                    description: 'Every sample must satisfy: value OPERATOR threshold.'
                                    type: string
                                    pattern: ^(<|<=|>|>=|==|!=)$
                                  threshold:
                                    description: Decimal number as text (no floats are stored).
                                    type: string
                                    pattern: ^-?[0-9]+(\.[0-9]+)?$
                        fixProposal:
                          description: The FixProposal that the steps come from, instead of a Runbook.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [author, name, reason, uid]
                          properties:
                            name:
                              description: Name of the FixProposal.
                              type: string
                              maxLength: 256
                            uid:
                              description: Its UID, which identifies its immutable steps.
                              type: string
                              maxLength: 256
                            author:
                              description: The user who submitted it.
                              type: string
                              maxLength: 256
                            reason:
                              description: The author's reason, redacted. It is untrusted text.
                              type: string
                              maxLength: 1024
                            submittedBy:
                              description: The MCP server, if it submitted the fix for the author.
                              type: string
                              maxLength: 256
                        object:
                          description: The object that the runbook was applied to.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [apiVersion, kind, name]
                          properties:
                            apiVersion:
                              description: API version of the object, for example apps/v1.
                              type: string
                              maxLength: 256
                            kind:
                              description: Kind of the object, for example Deployment.
                              type: string
                              maxLength: 256
                            namespace:
                              description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                              type: string
                              maxLength: 256
                            name:
                              description: Name of the object.
                              type: string
                              maxLength: 256
                            uid:
                              description: >-
                                UID of the object, which distinguishes it from a recreated object of the same name.
                              type: string
                              maxLength: 256
                            generation:
                              description: metadata.generation at the time of writing.
                              type: integer
                              format: int64
                        steps:
                          description: The writes, in order.
                          type: array
                          minItems: 1
                          maxItems: 28
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [action, name, risk, target, undo, verb]
                            properties:
                              name:
                                description: Name of the runbook's step.
                                type: string
                                maxLength: 256
                              action:
                                description: Name of the action.
                                type: string
                                enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod,
                                  CordonNode, UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv,
                                  ExpandVolume, DeleteJob, RunJob, LimitTraffic, RevertChange, AbortRollout, SetField, PatchObject,
                                  GitOpsProposal, Escalate, RevertAsApprover, RollbackHelmRelease]
                              target:
                                description: The one object that is written to.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [apiVersion, kind, name]
                                properties:
                                  apiVersion:
                                    description: API version of the object, for example apps/v1.
                                    type: string
                                    maxLength: 256
                                  kind:
                                    description: Kind of the object, for example Deployment.
                                    type: string
                                    maxLength: 256
                                  namespace:
                                    description: >-
                                      Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                    type: string
                                    maxLength: 256
                                  name:
                                    description: Name of the object.
                                    type: string
                                    maxLength: 256
                                  uid:
                                    description: >-
                                      UID of the object, which distinguishes it from a recreated object of the same name.
                                    type: string
                                    maxLength: 256
                                  generation:
                                    description: metadata.generation at the time of writing.
                                    type: integer
                                    format: int64
                              parameters:
                                description: Parameters of the action.
                                type: object
                                maxProperties: 16
                                additionalProperties: {type: string, maxLength: 256}
                              verb:
                                description: Type of API request. None writes nothing and escalates instead.
                                type: string
                                enum: [Patch, Create, Delete, Evict, None, Delegate]
                              subresource:
                                description: Subresource to write, for example resize.
                                type: string
                                maxLength: 256
                              operations:
                                description: The JSON Patch to apply.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [op, path]
                                  properties:
                                    op:
                                      description: Operation of RFC 6902.
                                      type: string
                                      enum: [add, replace, remove]
                                    path:
                                      description: JSON Pointer (RFC 6901).
                                      type: string
                                      maxLength: 1024
                                    value:
                                      description: Canonical JSON text; left out for remove.
                                      type: string
                                      maxLength: 32768
                              preImage:
                                description: Values of the affected fields before the write.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [path]
                                  properties:
                                    path:
                                      description: JSON Pointer (RFC 6901).
                                      type: string
                                      maxLength: 1024
                                    value:
                                      description: Canonical JSON text; left out when the field was absent.
                                      type: string
                                      maxLength: 32768
                              undo:
                                description: How to undo the step.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [possible]
                                properties:
                                  possible:
                                    description: Whether the step can be undone.
                                    type: boolean
                                  reason:
                                    description: Why the step cannot be undone.
                                    type: string
                                    maxLength: 1024
                                  operations:
                                    description: JSON Patch that restores the pre-image.
                                    type: array
                                    maxItems: 32
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      x-kubernetes-map-type: atomic
                                      required: [op, path]
                                      properties:
                                        op:
                                          description: Operation of RFC 6902.
                                          type: string
                                          enum: [add, replace, remove]
                                        path:
                                          description: JSON Pointer (RFC 6901).
                                          type: string
                                          maxLength: 1024
                                        value:
                                          description: Canonical JSON text; left out for remove.
                                          type: string
                                          maxLength: 32768
                              risk:
                                description: Low is undoable and local, High interrupts service or cannot be undone.
                                type: string
                                enum: [Low, Medium, High]
                              summary:
                                description: Human-readable details.
                                type: string
                                maxLength: 1024
                              job:
                                description: >-
                                  The template and parameters of a custom fix. Commands are redacted and only displayed.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [alerts, deadlineSeconds, digest, fix, image, runbook, serviceAccount, template]
                                properties:
                                  template:
                                    description: Name of the CronJob, in the target's namespace.
                                    type: string
                                    maxLength: 256
                                  digest:
                                    description: Digest of the CronJob's UID, Job template and offer.
                                    type: string
                                    maxLength: 256
                                  runbook:
                                    description: The Runbook to which the template is offered.
                                    type: string
                                    maxLength: 256
                                  alerts:
                                    description: The alerts for which the template is offered.
                                    type: array
                                    maxItems: 32
                                    x-kubernetes-list-type: atomic
                                    items: {type: string, maxLength: 256}
                                  variables:
                                    description: The parameters, by environment variable.
                                    type: object
                                    maxProperties: 16
                                    additionalProperties: {type: string, maxLength: 256}
                                  deadlineSeconds:
                                    description: Time limit of each Job.
                                    type: integer
                                    minimum: 1
                                    maximum: 3600
                                  image:
                                    description: Image of the container.
                                    type: string
                                    maxLength: 1024
                                  serviceAccount:
                                    description: ServiceAccount of the pod.
                                    type: string
                                    maxLength: 256
                                  check:
                                    description: Command that must succeed before the fix starts.
                                    type: string
                                    maxLength: 2048
                                  fix:
                                    description: Command of the fix.
                                    type: string
                                    maxLength: 2048
                                  undo:
                                    description: Command that reverses the fix.
                                    type: string
                                    maxLength: 2048
                                  environment:
                                    description: >-
                                      The template's variables that the commands refer to, such as a script, as redacted NAME=value
                                      lines.
                                    type: string
                                    maxLength: 4096
                              delegation:
                                description: >-
                                  A write with other credentials than the executor's. Either revert or helmRelease is set.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  revert:
                                    description: >-
                                      Entries of the change journal to revert. They identify the object's versions without
                                      showing their content.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [changeType, changes, object, plural]
                                    properties:
                                      object:
                                        description: The object that the approver writes.
                                        type: object
                                        x-kubernetes-map-type: atomic
                                        required: [apiVersion, kind, name]
                                        properties:
                                          apiVersion:
                                            description: API version of the object, for example apps/v1.
                                            type: string
                                            maxLength: 256
                                          kind:
                                            description: Kind of the object, for example Deployment.
                                            type: string
                                            maxLength: 256
                                          namespace:
                                            description: >-
                                              Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                            type: string
                                            maxLength: 256
                                          name:
                                            description: Name of the object.
                                            type: string
                                            maxLength: 256
                                          uid:
                                            description: >-
                                              UID of the object, which distinguishes it from a recreated object of the same
                                              name.
                                            type: string
                                            maxLength: 256
                                          generation:
                                            description: metadata.generation at the time of writing.
                                            type: integer
                                            format: int64
                                      plural:
                                        description: The resource name of its kind.
                                        type: string
                                        maxLength: 256
                                      changeType:
                                        description: The net effect of the entries.
                                        type: string
                                        pattern: ^(Edited|Created|Deleted)$
                                      changes:
                                        description: The IDs of the entries, newest first.
                                        type: array
                                        minItems: 1
                                        maxItems: 10
                                        x-kubernetes-list-type: atomic
                                        items: {type: string, maxLength: 256}
                                  helmRelease:
                                    description: The release in the target's namespace whose last upgrade is rolled back.
                                    type: string
                                    maxLength: 256
                                  account:
                                    description: >-
                                      The lent ServiceAccount as which the Helm runner does that. Without one, kubectl incident
                                      approve writes.
                                    type: string
                                    maxLength: 256
                        verification:
                          description: How the fix is verified.
                          type: object
                          x-kubernetes-map-type: atomic
                          properties:
                            windowSeconds:
                              description: Length of the verification window in seconds.
                              type: integer
                              minimum: 5
                              maximum: 7200
                            settleSeconds:
                              description: >-
                                Grace period after the write, in seconds. Verification reaches no verdict during this time.
                              type: integer
                              minimum: 0
                              maximum: 3600
                            pollSeconds:
                              description: Interval between checks in seconds.
                              type: integer
                              minimum: 1
                              maximum: 600
                            workloadHealthy:
                              description: The workload must be healthy.
                              type: boolean
                            alertResolved:
                              description: The alert must have stopped firing.
                              type: boolean
                            promql:
                              description: >-
                                Additional PromQL checks that must pass. An empty result is Inconclusive, never Pass.
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [name, operator, query, threshold]
                                properties:
                                  name:
                                    description: Name of the check, unique in its list.
                                    type: string
                                    maxLength: 256
                                  query:
                                    description: PromQL expression, evaluated as an instant query.
                                    type: string
                                    minLength: 1
                                    maxLength: 1024
                                  operator:
                                    description: 'Every sample must satisfy: value OPERATOR threshold.'
                                    type: string
                                    pattern: ^(<|<=|>|>=|==|!=)$
                                  threshold:
                                    description: Decimal number as text (no floats are stored).
                                    type: string
                                    pattern: ^-?[0-9]+(\.[0-9]+)?$
                        risk:
                          description: The highest risk of its steps.
                          type: string
                          enum: [Low, Medium, High]
                        proposalOnly:
                          description: 'True for a GitOps-managed target: the plan is recommended but never executed.'
                          type: boolean
                        proposalReason:
                          description: Why the plan is only a proposal.
                          type: string
                          maxLength: 1024
                        approvalReason:
                          description: >-
                            Why the plan needs approval even in mode Auto, for display. autonomy.decision decides.
                          type: string
                          maxLength: 1024
                        autonomy:
                          description: Whether mode Auto applies the plan or asks first, and why.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [author, decision, disruption, harm, intent, link, reason, rule, wayBack]
                          properties:
                            decision:
                              description: The answer for mode Auto.
                              type: string
                              enum: [Withdraw, Report, Ask, AskThenApply, Apply]
                            withSafeFixes:
                              description: 'Only in plans of earlier releases: the answer under the preset auto.'
                              type: string
                              enum: [Withdraw, Report, Ask, AskThenApply, Apply]
                            rule:
                              description: The deciding row of the autonomy table.
                              type: string
                              maxLength: 256
                            reason:
                              description: The deciding reason, with its evidence.
                              type: string
                              maxLength: 1024
                            harm:
                              description: 'The cost of waiting: Down, Serious, Mild, Blocked, Forecast or Unknown.'
                              type: string
                              maxLength: 256
                            link:
                              description: >-
                                How the plan's object is tied to the failure: Proven, Fitting, Timing, Shared or Refuted.
                              type: string
                              maxLength: 256
                            wayBack:
                              description: >-
                                Whether the state that the plan leads to works with today's data and callers: Safe (proven),
                                Declared, Undeclared, Unknown, Doubtful or Unsafe.
                              type: string
                              maxLength: 256
                            proof:
                              description: >-
                                The row of the table of proofs for the least safe write, such as NeverServed, Declared or
                                Undeclared.
                              type: string
                              maxLength: 256
                            declareCommand:
                              description: If the plan lacks only the owner's declaration, the command that gives it.
                              type: string
                              maxLength: 1024
                            intent:
                              description: 'Whether the reverted change may protect something: Ordinary or Protective.'
                              type: string
                              maxLength: 256
                            disruption:
                              description: 'The effect on pods that serve successfully: None, Rolling or Serving.'
                              type: string
                              maxLength: 256
                            author:
                              description: 'The source of the plan: Operator, Team or Proposer.'
                              type: string
                              maxLength: 256
                            consent:
                              description: 'Whether the fix may run without an approver: Given, Withheld or Required.'
                              type: string
                              maxLength: 256
                            concerns:
                              description: The approval rules that apply.
                              type: array
                              maxItems: 12
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [code, message]
                                properties:
                                  code:
                                    description: The rule's code.
                                    type: string
                                    maxLength: 256
                                  message:
                                    description: What the rule found.
                                    type: string
                                    maxLength: 1024
                                  fact:
                                    description: >-
                                      The fact of the autonomy table for which it is evidence, such as WayBack.
                                    type: string
                                    maxLength: 256
                                  warns:
                                    description: Whether this is evidence that the fix may do harm or may not help.
                                    type: boolean
                            safeFixes:
                              description: >-
                                Only in plans of earlier releases: whether all approval rules applied, and the digest covers
                                this record.
                              type: boolean
                            waitSeconds:
                              description: >-
                                Only in plans of earlier releases: for AskThenApply, the time from the page's delivery to
                                the write.
                              type: integer
                              minimum: 1
                              maximum: 86400
                        revertsInvalidEdit:
                          description: >-
                            True if the plan reverts a demonstrably invalid edit, which an automatic undo must not restore.
                          type: boolean
                        blastRadius:
                          description: >-
                            Everything a plan affects besides the objects that its steps write. Empty fields are omitted.
                          type: object
                          x-kubernetes-map-type: atomic
                          properties:
                            dependants:
                              description: Workloads that read or depend on a written object.
                              type: array
                              maxItems: 64
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [dependency, healthy, kind, name, namespace]
                                properties:
                                  kind:
                                    description: Kind of the workload.
                                    type: string
                                    maxLength: 256
                                  namespace:
                                    description: Namespace of the workload.
                                    type: string
                                    maxLength: 256
                                  name:
                                    description: Name of the workload.
                                    type: string
                                    maxLength: 256
                                  dependency:
                                    description: How a workload depends on a written object.
                                    type: string
                                    enum: [Reader, VolumeUser, ScaleTarget, Backend, Client, Owner, Caller, Operand, Constrained]
                                  healthy:
                                    description: Whether none of its pods was failing when the plan was made.
                                    type: boolean
                            omittedDependants:
                              description: >-
                                Number of further dependants. Guards cover them; verification cannot, and is Inconclusive.
                              type: integer
                              minimum: 1
                            podsReplaced:
                              description: Number of pods that are replaced or removed.
                              type: integer
                              minimum: 1
                            minReadyPods:
                              description: >-
                                Fewest ready pods that the approver accepts. Set only if below minHealthyPercent or a PodDisruptionBudget.
                              type: integer
                              minimum: 0
                            localData:
                              description: Mount paths of emptyDir volumes whose data is lost with those pods.
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 256}
                            pendingConfig:
                              description: >-
                                ConfigMaps and Secrets, as Kind/name, with edits that take effect when the pods are replaced.
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 256}
                            untestedConfig:
                              description: ConfigMaps with edits since which every started pod has failed.
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 256}
                        delivery:
                          description: How the fix reaches a GitOps-managed object. Absent for a direct change.
                          type: string
                          enum: [PullRequest, Mitigate]
                        repositoryChange:
                          description: >-
                            The change to the repository. File contents are not stored, because they may hold secrets.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [branch, diff, digest, repository]
                          properties:
                            repository:
                              description: URL of the repository.
                              type: string
                              maxLength: 1024
                            branch:
                              description: The branch that the pull request targets.
                              type: string
                              maxLength: 256
                            digest:
                              description: >-
                                SHA-256 of the repository, the branch, and each file before and after the change.
                              type: string
                              maxLength: 256
                            diff:
                              description: Redacted unified diff.
                              type: string
                              maxLength: 8192
                            warnings:
                              description: Caveats for approvers and reviewers.
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                            pauses:
                              description: >-
                                The reconciler to pause before the cluster is patched. Absent if nothing is paused.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [apiVersion, kind, name]
                              properties:
                                apiVersion:
                                  description: API version of the object, for example apps/v1.
                                  type: string
                                  maxLength: 256
                                kind:
                                  description: Kind of the object, for example Deployment.
                                  type: string
                                  maxLength: 256
                                namespace:
                                  description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                  type: string
                                  maxLength: 256
                                name:
                                  description: Name of the object.
                                  type: string
                                  maxLength: 256
                                uid:
                                  description: >-
                                    UID of the object, which distinguishes it from a recreated object of the same name.
                                  type: string
                                  maxLength: 256
                                generation:
                                  description: metadata.generation at the time of writing.
                                  type: integer
                                  format: int64
                            manualSync:
                              description: The Application that a user must sync after the merge. It needs no pause.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [apiVersion, kind, name]
                              properties:
                                apiVersion:
                                  description: API version of the object, for example apps/v1.
                                  type: string
                                  maxLength: 256
                                kind:
                                  description: Kind of the object, for example Deployment.
                                  type: string
                                  maxLength: 256
                                namespace:
                                  description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                  type: string
                                  maxLength: 256
                                name:
                                  description: Name of the object.
                                  type: string
                                  maxLength: 256
                                uid:
                                  description: >-
                                    UID of the object, which distinguishes it from a recreated object of the same name.
                                  type: string
                                  maxLength: 256
                                generation:
                                  description: metadata.generation at the time of writing.
                                  type: integer
                                  format: int64
                            patchProblem:
                              description: Why the cluster is not patched although the policy allows it.
                              type: string
                              maxLength: 1024
                            editProblem:
                              description: >-
                                Why there is no pull request, so that a user must commit the fix. The digest and diff are
                                then empty.
                              type: string
                              maxLength: 1024
                            endsAtNextRevision:
                              description: >-
                                True if the repository cannot be read, and any new revision ends the pause, whether or not
                                it has a fix.
                              type: boolean
                            reverts:
                              description: The commit whose change is reverted.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [author, sha, subject, url]
                              properties:
                                sha:
                                  description: Commit ID.
                                  type: string
                                  maxLength: 256
                                author:
                                  description: Author, as written in the commit.
                                  type: string
                                  maxLength: 256
                                subject:
                                  description: First line of the commit message.
                                  type: string
                                  maxLength: 256
                                url:
                                  description: Link to the commit.
                                  type: string
                                  maxLength: 1024
                            otherChanges:
                              description: The other objects that the merge changes.
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                            environments:
                              description: The other environments that read an edited file.
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                        unreverted:
                          description: >-
                            The objects and fields that the reverted deployment also changed, and that stay. Not included
                            in the digest.
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 256}
                        summary:
                          description: Human-readable summary. Not included in the digest.
                          type: string
                          maxLength: 8192
                    history:
                      description: Earlier rounds.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [round]
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [approvals, decision, planDigest, rejections, round]
                        properties:
                          round:
                            description: Round number.
                            type: integer
                          planDigest:
                            description: Digest of the plan that was voted on.
                            type: string
                            maxLength: 256
                          runbook:
                            description: Name of the plan's Runbook.
                            type: string
                            maxLength: 256
                          decision:
                            description: Result of the round.
                            type: string
                            enum: [Open, Certified, Rejected, Expired, Stale, Outdated]
                          approvals:
                            description: Number of approving votes.
                            type: integer
                          rejections:
                            description: Number of rejecting votes.
                            type: integer
                          retriable:
                            description: >-
                              True if the next plan may use the same Runbook: the proposer may have been at fault, or voters
                              were silent.
                            type: boolean
                          unmetConfidence:
                            description: >-
                              The policy's minConfidence, if the plan was discarded because the diagnosis was below it.
                            type: integer
                          message:
                            description: Human-readable details.
                            type: string
                            maxLength: 1024
                approval:
                  description: The state of the approval request.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    required:
                      description: Whether the plan requires a user's approval.
                      type: boolean
                    planDigest:
                      description: Digest of the plan to approve or reject.
                      type: string
                      maxLength: 256
                    expiresAt:
                      description: Approval deadline. An expired plan is not executed.
                      type: string
                      format: date-time
                    appliesAt:
                      description: >-
                        Only in Incidents of earlier releases: when the plan was to be applied without a response.
                      type: string
                      format: date-time
                    waitCancelled:
                      description: >-
                        Only in Incidents of earlier releases: why the plan was not applied without a response.
                      type: string
                      maxLength: 1024
                    decidedBy:
                      description: The user who approved or rejected the plan.
                      type: string
                      maxLength: 256
                    permissions:
                      description: >-
                        Writes that the approver must be able to make directly. An approval lists them in spec.approval.permissions.
                      type: array
                      maxItems: 28
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [resource, verb]
                        properties:
                          verb:
                            description: API verb, such as patch.
                            type: string
                            maxLength: 16
                          group:
                            description: API group. Empty for the core group.
                            type: string
                            maxLength: 256
                          resource:
                            description: Resource in the plural, such as networkpolicies.
                            type: string
                            maxLength: 256
                          namespace:
                            description: Namespace of the object.
                            type: string
                            maxLength: 256
                          name:
                            description: Name of the object. Empty for create.
                            type: string
                            maxLength: 256
                execution:
                  description: The changes made to the cluster. Written only by the executor.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    attempts:
                      description: All execution attempts, including those that were refused or changed nothing.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [id]
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [id, outcome, planDigest, round, startedAt]
                        properties:
                          id:
                            description: Unique per Incident UID, round and digest.
                            type: string
                            maxLength: 256
                          round:
                            description: The round that certified the plan.
                            type: integer
                          planDigest:
                            description: Digest of the plan.
                            type: string
                            maxLength: 256
                          runbook:
                            description: Name of the Runbook.
                            type: string
                            maxLength: 256
                          startedAt:
                            description: Time the intent was recorded.
                            type: string
                            format: date-time
                          finishedAt:
                            description: Time the attempt finished.
                            type: string
                            format: date-time
                          outcome:
                            description: Result of the attempt.
                            type: string
                            enum: [Intended, Applied, NoOp, Refused, Failed, Undoing, Undone, UndoFailed]
                          reason:
                            description: CamelCase reason.
                            type: string
                            maxLength: 256
                          message:
                            description: Human-readable details.
                            type: string
                            maxLength: 1024
                          steps:
                            description: One record per step.
                            type: array
                            maxItems: 28
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys: [name]
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [action, name, outcome, target, verb]
                              properties:
                                name:
                                  description: Name of the step.
                                  type: string
                                  maxLength: 256
                                action:
                                  description: Name of the action.
                                  type: string
                                  enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod,
                                    CordonNode, UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod,
                                    SetEnv, ExpandVolume, DeleteJob, RunJob, LimitTraffic, RevertChange, AbortRollout, SetField,
                                    PatchObject, GitOpsProposal, Escalate, RevertAsApprover, RollbackHelmRelease]
                                target:
                                  description: The object that is written to.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [apiVersion, kind, name]
                                  properties:
                                    apiVersion:
                                      description: API version of the object, for example apps/v1.
                                      type: string
                                      maxLength: 256
                                    kind:
                                      description: Kind of the object, for example Deployment.
                                      type: string
                                      maxLength: 256
                                    namespace:
                                      description: >-
                                        Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                      type: string
                                      maxLength: 256
                                    name:
                                      description: Name of the object.
                                      type: string
                                      maxLength: 256
                                    uid:
                                      description: >-
                                        UID of the object, which distinguishes it from a recreated object of the same name.
                                      type: string
                                      maxLength: 256
                                    generation:
                                      description: metadata.generation at the time of writing.
                                      type: integer
                                      format: int64
                                verb:
                                  description: Type of API request.
                                  type: string
                                  enum: [Patch, Create, Delete, Evict, None, Delegate]
                                subresource:
                                  description: Subresource to write, for example resize.
                                  type: string
                                  maxLength: 256
                                operations:
                                  description: The JSON Patch to apply.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [op, path]
                                    properties:
                                      op:
                                        description: Operation of RFC 6902.
                                        type: string
                                        enum: [add, replace, remove]
                                      path:
                                        description: JSON Pointer (RFC 6901).
                                        type: string
                                        maxLength: 1024
                                      value:
                                        description: Canonical JSON text; left out for remove.
                                        type: string
                                        maxLength: 32768
                                preImage:
                                  description: Values of the changed fields before the write.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [path]
                                    properties:
                                      path:
                                        description: JSON Pointer (RFC 6901).
                                        type: string
                                        maxLength: 1024
                                      value:
                                        description: Canonical JSON text; left out when the field was absent.
                                        type: string
                                        maxLength: 32768
                                undoOperations:
                                  description: The JSON Patch that undoes the step.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [op, path]
                                    properties:
                                      op:
                                        description: Operation of RFC 6902.
                                        type: string
                                        enum: [add, replace, remove]
                                      path:
                                        description: JSON Pointer (RFC 6901).
                                        type: string
                                        maxLength: 1024
                                      value:
                                        description: Canonical JSON text; left out for remove.
                                        type: string
                                        maxLength: 32768
                                undoPossible:
                                  description: Whether the step can be undone.
                                  type: boolean
                                undoPermission:
                                  description: >-
                                    The write that a user must be allowed to make directly in order to request the undo.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [resource, verb]
                                  properties:
                                    verb:
                                      description: API verb, such as patch.
                                      type: string
                                      maxLength: 16
                                    group:
                                      description: API group. Empty for the core group.
                                      type: string
                                      maxLength: 256
                                    resource:
                                      description: Resource in the plural, such as networkpolicies.
                                      type: string
                                      maxLength: 256
                                    namespace:
                                      description: Namespace of the object.
                                      type: string
                                      maxLength: 256
                                    name:
                                      description: Name of the object. Empty for create.
                                      type: string
                                      maxLength: 256
                                outcome:
                                  description: >-
                                    Result of the step. Intended is recorded before the write, while the result is unknown.
                                  type: string
                                  enum: [Intended, Applied, NoOp, Refused, Failed, Undoing, Undone, UndoFailed]
                                reason:
                                  description: CamelCase reason.
                                  type: string
                                  maxLength: 256
                                message:
                                  description: Human-readable details.
                                  type: string
                                  maxLength: 1024
                                intendedAt:
                                  description: When the intent was recorded.
                                  type: string
                                  format: date-time
                                finishedAt:
                                  description: When the outcome was known.
                                  type: string
                                  format: date-time
                                observedResourceVersion:
                                  description: resourceVersion that was the precondition of the write.
                                  type: string
                                  maxLength: 256
                                resultGeneration:
                                  description: metadata.generation just after the write, used to detect later changes.
                                  type: integer
                                  format: int64
                                revertedBy:
                                  description: Field manager that reverted this step before the operator did.
                                  type: string
                                  maxLength: 256
                                helmRelease:
                                  description: >-
                                    The Helm release whose values this step overrides. Its next upgrade may undo the step.
                                  type: string
                                  maxLength: 256
                                helmMayBeWaiting:
                                  description: >-
                                    Only in records of earlier releases: whether Helm had written those values in the previous
                                    15 minutes.
                                  type: boolean
                                leftovers:
                                  description: >-
                                    The fields of this step that the object's next deployment keeps, and the command that
                                    removes them.
                                  type: string
                                  maxLength: 8192
                                job:
                                  description: >-
                                    The template and parameters of a custom fix. Commands are redacted and only displayed.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [alerts, deadlineSeconds, digest, fix, image, runbook, serviceAccount, template]
                                  properties:
                                    template:
                                      description: Name of the CronJob, in the target's namespace.
                                      type: string
                                      maxLength: 256
                                    digest:
                                      description: Digest of the CronJob's UID, Job template and offer.
                                      type: string
                                      maxLength: 256
                                    runbook:
                                      description: The Runbook to which the template is offered.
                                      type: string
                                      maxLength: 256
                                    alerts:
                                      description: The alerts for which the template is offered.
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items: {type: string, maxLength: 256}
                                    variables:
                                      description: The parameters, by environment variable.
                                      type: object
                                      maxProperties: 16
                                      additionalProperties: {type: string, maxLength: 256}
                                    deadlineSeconds:
                                      description: Time limit of each Job.
                                      type: integer
                                      minimum: 1
                                      maximum: 3600
                                    image:
                                      description: Image of the container.
                                      type: string
                                      maxLength: 1024
                                    serviceAccount:
                                      description: ServiceAccount of the pod.
                                      type: string
                                      maxLength: 256
                                    check:
                                      description: Command that must succeed before the fix starts.
                                      type: string
                                      maxLength: 2048
                                    fix:
                                      description: Command of the fix.
                                      type: string
                                      maxLength: 2048
                                    undo:
                                      description: Command that reverses the fix.
                                      type: string
                                      maxLength: 2048
                                    environment:
                                      description: >-
                                        The template's variables that the commands refer to, such as a script, as redacted
                                        NAME=value lines.
                                      type: string
                                      maxLength: 4096
                                runs:
                                  description: The Jobs that were started from the template, in order.
                                  type: array
                                  maxItems: 3
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [name, stage, startedAt]
                                    properties:
                                      stage:
                                        description: The purpose of a Job.
                                        type: string
                                        enum: [Check, Fix, Undo]
                                      name:
                                        description: Name of the Job.
                                        type: string
                                        maxLength: 256
                                      uid:
                                        description: UID of the Job, once it has been seen.
                                        type: string
                                        maxLength: 256
                                      startedAt:
                                        description: When the start was recorded.
                                        type: string
                                        format: date-time
                                      result:
                                        description: >-
                                          The state of a Job. Running is recorded before it is created. Unknown means that
                                          it was interrupted or lost.
                                        type: string
                                        enum: [Running, Succeeded, Failed, NotStarted, Unknown]
                                      detail:
                                        description: Description of the result.
                                        type: string
                                        maxLength: 1024
                                      log:
                                        description: The redacted end of the container's log.
                                        type: string
                                        maxLength: 2048
                                delegation:
                                  description: >-
                                    A write with other credentials than the executor's. Either revert or helmRelease is set.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    revert:
                                      description: >-
                                        Entries of the change journal to revert. They identify the object's versions without
                                        showing their content.
                                      type: object
                                      x-kubernetes-map-type: atomic
                                      required: [changeType, changes, object, plural]
                                      properties:
                                        object:
                                          description: The object that the approver writes.
                                          type: object
                                          x-kubernetes-map-type: atomic
                                          required: [apiVersion, kind, name]
                                          properties:
                                            apiVersion:
                                              description: API version of the object, for example apps/v1.
                                              type: string
                                              maxLength: 256
                                            kind:
                                              description: Kind of the object, for example Deployment.
                                              type: string
                                              maxLength: 256
                                            namespace:
                                              description: >-
                                                Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                              type: string
                                              maxLength: 256
                                            name:
                                              description: Name of the object.
                                              type: string
                                              maxLength: 256
                                            uid:
                                              description: >-
                                                UID of the object, which distinguishes it from a recreated object of the same
                                                name.
                                              type: string
                                              maxLength: 256
                                            generation:
                                              description: metadata.generation at the time of writing.
                                              type: integer
                                              format: int64
                                        plural:
                                          description: The resource name of its kind.
                                          type: string
                                          maxLength: 256
                                        changeType:
                                          description: The net effect of the entries.
                                          type: string
                                          pattern: ^(Edited|Created|Deleted)$
                                        changes:
                                          description: The IDs of the entries, newest first.
                                          type: array
                                          minItems: 1
                                          maxItems: 10
                                          x-kubernetes-list-type: atomic
                                          items: {type: string, maxLength: 256}
                                    helmRelease:
                                      description: >-
                                        The release in the target's namespace whose last upgrade is rolled back.
                                      type: string
                                      maxLength: 256
                                    account:
                                      description: >-
                                        The lent ServiceAccount as which the Helm runner does that. Without one, kubectl incident
                                        approve writes.
                                      type: string
                                      maxLength: 256
                          fingerprints:
                            description: >-
                              Alert fingerprints at the time of the attempt. Used with the Runbook name to detect remediation
                              loops.
                            type: array
                            maxItems: 50
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          delivery:
                            description: How the fix reaches a GitOps-managed object. Absent for a direct change.
                            type: string
                            enum: [PullRequest, Mitigate]
                          pullRequest:
                            description: The attempt's pull request.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [number, state, url]
                            properties:
                              number:
                                description: Number of the request in its repository.
                                type: integer
                              url:
                                description: Link to the request.
                                type: string
                                maxLength: 1024
                              state:
                                description: >-
                                  State of the pull request. Closed is a reviewer's rejection; Withdrawn means that it was
                                  no longer needed.
                                type: string
                                enum: [Open, Merged, Closed, Withdrawn]
                              mergeCommit:
                                description: The request's commit on the tracked branch.
                                type: string
                                maxLength: 256
                              repository:
                                description: URL of the repository.
                                type: string
                                maxLength: 1024
                              digest:
                                description: SHA-256 of the description when it was last updated.
                                type: string
                                maxLength: 256
                              syncingSince:
                                description: Time a mitigation's merge was detected. Absent once it is deployed.
                                type: string
                                format: date-time
                              deployedAt:
                                description: Time a mitigation's merge was deployed.
                                type: string
                                format: date-time
                          pause:
                            description: The attempt's pause of GitOps reconciliation. Recorded before it is set.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [reconciler]
                            properties:
                              reconciler:
                                description: The Application, Kustomization or HelmRelease.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [apiVersion, kind, name]
                                properties:
                                  apiVersion:
                                    description: API version of the object, for example apps/v1.
                                    type: string
                                    maxLength: 256
                                  kind:
                                    description: Kind of the object, for example Deployment.
                                    type: string
                                    maxLength: 256
                                  namespace:
                                    description: >-
                                      Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                    type: string
                                    maxLength: 256
                                  name:
                                    description: Name of the object.
                                    type: string
                                    maxLength: 256
                                  uid:
                                    description: >-
                                      UID of the object, which distinguishes it from a recreated object of the same name.
                                    type: string
                                    maxLength: 256
                                  generation:
                                    description: metadata.generation at the time of writing.
                                    type: integer
                                    format: int64
                              revision:
                                description: >-
                                  The revision that ends the pause: it contains the fix, or a possible fix-forward.
                                type: string
                                maxLength: 256
                              endedAt:
                                description: Time the pause ended. Absent while it is in effect.
                                type: string
                                format: date-time
                              problem:
                                description: Why the pause needs attention. On-call is paged while this is set.
                                type: string
                                maxLength: 1024
                              waiting:
                                description: Pending GitOps operation that delays the end of the pause.
                                type: string
                                maxLength: 1024
                          requestProblem:
                            description: >-
                              Why the pull request cannot be opened or read. The executor retries while this is set.
                            type: string
                            maxLength: 1024
                          patchProblem:
                            description: Why a mitigation only opened its pull request.
                            type: string
                            maxLength: 1024
                          before:
                            description: The workload's pods just before the fix. Absent if the fix concerns no workload.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [desired, serving, updatedServing, workload]
                            properties:
                              workload:
                                description: The workload.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [apiVersion, kind, name]
                                properties:
                                  apiVersion:
                                    description: API version of the object, for example apps/v1.
                                    type: string
                                    maxLength: 256
                                  kind:
                                    description: Kind of the object, for example Deployment.
                                    type: string
                                    maxLength: 256
                                  namespace:
                                    description: >-
                                      Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                    type: string
                                    maxLength: 256
                                  name:
                                    description: Name of the object.
                                    type: string
                                    maxLength: 256
                                  uid:
                                    description: >-
                                      UID of the object, which distinguishes it from a recreated object of the same name.
                                    type: string
                                    maxLength: 256
                                  generation:
                                    description: metadata.generation at the time of writing.
                                    type: integer
                                    format: int64
                              desired:
                                description: Number of desired pods.
                                type: integer
                              serving:
                                description: Number of pods that are ready, other than briefly between crashes.
                                type: integer
                              updatedServing:
                                description: Number of serving pods of the newest revision.
                                type: integer
                              flapping:
                                description: Number of pods that are ready only between crashes.
                                type: integer
                              failure:
                                description: >-
                                  Why pods of the newest revision fail, such as CrashLoopBackOff. Empty if they do not.
                                type: string
                                maxLength: 256
                              secondsUntilCrash:
                                description: >-
                                  How long a pod of the newest revision ran before a recent crash, if between one and ten
                                  minutes.
                                type: integer
                          fixProposal:
                            description: The FixProposal that the plan came from.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [author, name, reason, uid]
                            properties:
                              name:
                                description: Name of the FixProposal.
                                type: string
                                maxLength: 256
                              uid:
                                description: Its UID, which identifies its immutable steps.
                                type: string
                                maxLength: 256
                              author:
                                description: The user who submitted it.
                                type: string
                                maxLength: 256
                              reason:
                                description: The author's reason, redacted. It is untrusted text.
                                type: string
                                maxLength: 1024
                              submittedBy:
                                description: The MCP server, if it submitted the fix for the author.
                                type: string
                                maxLength: 256
                          writeDigest:
                            description: Digest of the plan's writes. It shows whether a later plan repeats them.
                            type: string
                            maxLength: 256
                          partialUndo:
                            description: >-
                              Digest of the preview of the last partial undo that the executor started or refused.
                            type: string
                            maxLength: 256
                    guards:
                      description: The latest guard results. Guards that passed without a message are omitted.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [guard]
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [allowed, guard, reason]
                        properties:
                          guard:
                            description: Name of the guard.
                            type: string
                            maxLength: 256
                          allowed:
                            description: Whether the guard allowed the plan.
                            type: boolean
                          reason:
                            description: CamelCase reason.
                            type: string
                            maxLength: 256
                          message:
                            description: The guard's finding and the next step.
                            type: string
                            maxLength: 1024
                    waitingUntil:
                      description: >-
                        Time until which a time-based guard (cooldown, budget, freeze window) defers execution.
                      type: string
                      format: date-time
                    source:
                      description: Where the target is declared in git.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [reconciler, repository]
                      properties:
                        reconciler:
                          description: The Application, Kustomization or HelmRelease, as Kind/namespace/name.
                          type: string
                          maxLength: 256
                        repository:
                          description: URL of the repository.
                          type: string
                          maxLength: 1024
                        branch:
                          description: The tracked branch. Empty for the default branch.
                          type: string
                          maxLength: 256
                        path:
                          description: Directory in the repository.
                          type: string
                          maxLength: 1024
                        revision:
                          description: The revision that was deployed at the time of the diagnosis.
                          type: string
                          maxLength: 256
                        lastHealthyRevision:
                          description: >-
                            The last revision at which the reconciler's workloads stayed healthy. Empty if unknown.
                          type: string
                          maxLength: 256
                        commit:
                          description: The last deployed commit that changed the failing object.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [author, sha, subject, url]
                          properties:
                            sha:
                              description: Commit ID.
                              type: string
                              maxLength: 256
                            author:
                              description: Author, as written in the commit.
                              type: string
                              maxLength: 256
                            subject:
                              description: First line of the commit message.
                              type: string
                              maxLength: 256
                            url:
                              description: Link to the commit.
                              type: string
                              maxLength: 1024
                        files:
                          description: >-
                            The files that configure the target and its ConfigMaps, by Kind/namespace/name, highest precedence
                            first.
                          type: object
                          maxProperties: 8
                          additionalProperties:
                            type: array
                            maxItems: 8
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                    preparation:
                      description: The repository change for a proposed plan, computed before the vote.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [planDigest]
                      properties:
                        planDigest:
                          description: Digest of the plan as proposed.
                          type: string
                          maxLength: 256
                        change:
                          description: >-
                            The change to the repository. File contents are not stored, because they may hold secrets.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [branch, diff, digest, repository]
                          properties:
                            repository:
                              description: URL of the repository.
                              type: string
                              maxLength: 1024
                            branch:
                              description: The branch that the pull request targets.
                              type: string
                              maxLength: 256
                            digest:
                              description: >-
                                SHA-256 of the repository, the branch, and each file before and after the change.
                              type: string
                              maxLength: 256
                            diff:
                              description: Redacted unified diff.
                              type: string
                              maxLength: 8192
                            warnings:
                              description: Caveats for approvers and reviewers.
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                            pauses:
                              description: >-
                                The reconciler to pause before the cluster is patched. Absent if nothing is paused.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [apiVersion, kind, name]
                              properties:
                                apiVersion:
                                  description: API version of the object, for example apps/v1.
                                  type: string
                                  maxLength: 256
                                kind:
                                  description: Kind of the object, for example Deployment.
                                  type: string
                                  maxLength: 256
                                namespace:
                                  description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                  type: string
                                  maxLength: 256
                                name:
                                  description: Name of the object.
                                  type: string
                                  maxLength: 256
                                uid:
                                  description: >-
                                    UID of the object, which distinguishes it from a recreated object of the same name.
                                  type: string
                                  maxLength: 256
                                generation:
                                  description: metadata.generation at the time of writing.
                                  type: integer
                                  format: int64
                            manualSync:
                              description: The Application that a user must sync after the merge. It needs no pause.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [apiVersion, kind, name]
                              properties:
                                apiVersion:
                                  description: API version of the object, for example apps/v1.
                                  type: string
                                  maxLength: 256
                                kind:
                                  description: Kind of the object, for example Deployment.
                                  type: string
                                  maxLength: 256
                                namespace:
                                  description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                  type: string
                                  maxLength: 256
                                name:
                                  description: Name of the object.
                                  type: string
                                  maxLength: 256
                                uid:
                                  description: >-
                                    UID of the object, which distinguishes it from a recreated object of the same name.
                                  type: string
                                  maxLength: 256
                                generation:
                                  description: metadata.generation at the time of writing.
                                  type: integer
                                  format: int64
                            patchProblem:
                              description: Why the cluster is not patched although the policy allows it.
                              type: string
                              maxLength: 1024
                            editProblem:
                              description: >-
                                Why there is no pull request, so that a user must commit the fix. The digest and diff are
                                then empty.
                              type: string
                              maxLength: 1024
                            endsAtNextRevision:
                              description: >-
                                True if the repository cannot be read, and any new revision ends the pause, whether or not
                                it has a fix.
                              type: boolean
                            reverts:
                              description: The commit whose change is reverted.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [author, sha, subject, url]
                              properties:
                                sha:
                                  description: Commit ID.
                                  type: string
                                  maxLength: 256
                                author:
                                  description: Author, as written in the commit.
                                  type: string
                                  maxLength: 256
                                subject:
                                  description: First line of the commit message.
                                  type: string
                                  maxLength: 256
                                url:
                                  description: Link to the commit.
                                  type: string
                                  maxLength: 1024
                            otherChanges:
                              description: The other objects that the merge changes.
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                            environments:
                              description: The other environments that read an edited file.
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: atomic
                              items: {type: string, maxLength: 1024}
                        problem:
                          description: Why the plan cannot become a pull request.
                          type: string
                          maxLength: 1024
                        forgeOutage:
                          description: >-
                            State of a forge outage that turned the plan into a proposal. The Incident reopens once it has
                            Ended.
                          type: string
                          enum: [Ongoing, Ended]
                verification:
                  description: Verification of the latest attempt.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    attemptId:
                      description: ID of the attempt being verified.
                      type: string
                      maxLength: 256
                    startedAt:
                      description: Time verification started.
                      type: string
                      format: date-time
                    deadline:
                      description: End of the verification window.
                      type: string
                      format: date-time
                    wellSince:
                      description: >-
                        Time the workload became healthy after the change. Omitted unless it stayed healthy for 90 seconds.
                      type: string
                      format: date-time
                    outlastedAt:
                      description: >-
                        Time fresh measurements showed that requests still fail with the fix in effect. Omitted once they
                        recover.
                      type: string
                      format: date-time
                    result:
                      description: Overall result. Omitted while verification is in progress.
                      type: string
                      enum: [Pass, Fail, Inconclusive]
                    checks:
                      description: The latest result of each check.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [name, result]
                        properties:
                          name:
                            description: Name of the check.
                            type: string
                            maxLength: 256
                          result:
                            description: Result of the check. Missing data is Inconclusive, never Pass.
                            type: string
                            enum: [Pass, Fail, Inconclusive]
                          message:
                            description: Details of the result.
                            type: string
                            maxLength: 1024
                          reason:
                            description: CamelCase reason, if the check has one.
                            type: string
                            maxLength: 256
                    message:
                      description: Human-readable details.
                      type: string
                      maxLength: 1024
                    conclusion:
                      description: Why a fix that did not pass was undone or kept, without advice. It is only displayed.
                      type: string
                      maxLength: 1024
                    undoChecked:
                      description: Whether the undo was seen to have restored the pre-image.
                      type: string
                      enum: [Pass, Fail, Inconclusive]
                    effect:
                      description: >-
                        How a fix that failed verification compares with the state before it. Worse means because of the fix.
                      type: string
                      enum: [Better, Unchanged, Worse]
                    before:
                      description: How the workload and its callers served in the minute before the fix.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [target]
                      properties:
                        target:
                          description: The workload.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [name]
                          properties:
                            name:
                              description: The workload, as Kind/name.
                              type: string
                              maxLength: 256
                            pods:
                              description: Its pods at the end of the period, if they were observed then.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [desired, serving, updatedServing, workload]
                              properties:
                                workload:
                                  description: The workload.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [apiVersion, kind, name]
                                  properties:
                                    apiVersion:
                                      description: API version of the object, for example apps/v1.
                                      type: string
                                      maxLength: 256
                                    kind:
                                      description: Kind of the object, for example Deployment.
                                      type: string
                                      maxLength: 256
                                    namespace:
                                      description: >-
                                        Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                      type: string
                                      maxLength: 256
                                    name:
                                      description: Name of the object.
                                      type: string
                                      maxLength: 256
                                    uid:
                                      description: >-
                                        UID of the object, which distinguishes it from a recreated object of the same name.
                                      type: string
                                      maxLength: 256
                                    generation:
                                      description: metadata.generation at the time of writing.
                                      type: integer
                                      format: int64
                                desired:
                                  description: Number of desired pods.
                                  type: integer
                                serving:
                                  description: Number of pods that are ready, other than briefly between crashes.
                                  type: integer
                                updatedServing:
                                  description: Number of serving pods of the newest revision.
                                  type: integer
                                flapping:
                                  description: Number of pods that are ready only between crashes.
                                  type: integer
                                failure:
                                  description: >-
                                    Why pods of the newest revision fail, such as CrashLoopBackOff. Empty if they do not.
                                  type: string
                                  maxLength: 256
                                secondsUntilCrash:
                                  description: >-
                                    How long a pod of the newest revision ran before a recent crash, if between one and ten
                                    minutes.
                                  type: integer
                            requests:
                              description: Its requests, for each source that has data.
                              type: array
                              maxItems: 4
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [requests, seconds, source]
                                properties:
                                  source:
                                    description: Name of the source.
                                    type: string
                                    maxLength: 256
                                  isSelfReported:
                                    description: >-
                                      True if the serving pods count the requests, so that those which reach no pod are missing.
                                    type: boolean
                                  seconds:
                                    description: Length of the period.
                                    type: integer
                                  requests:
                                    description: Number of requests, without health checks and client errors.
                                    type: integer
                                  failures:
                                    description: Number of failed requests. Absent if the source cannot show failures.
                                    type: integer
                                  clientErrors:
                                    description: Number of further requests that got a client error, such as 404.
                                    type: integer
                                  latencyMilliseconds:
                                    description: Mean duration of a request. Absent if it was not measured.
                                    type: integer
                        callers:
                          description: >-
                            The workloads in its namespace that call it, or that depend on another object of the change.
                          type: array
                          maxItems: 12
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [name]
                            properties:
                              name:
                                description: The workload, as Kind/name.
                                type: string
                                maxLength: 256
                              pods:
                                description: Its pods at the end of the period, if they were observed then.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [desired, serving, updatedServing, workload]
                                properties:
                                  workload:
                                    description: The workload.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [apiVersion, kind, name]
                                    properties:
                                      apiVersion:
                                        description: API version of the object, for example apps/v1.
                                        type: string
                                        maxLength: 256
                                      kind:
                                        description: Kind of the object, for example Deployment.
                                        type: string
                                        maxLength: 256
                                      namespace:
                                        description: >-
                                          Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                        type: string
                                        maxLength: 256
                                      name:
                                        description: Name of the object.
                                        type: string
                                        maxLength: 256
                                      uid:
                                        description: >-
                                          UID of the object, which distinguishes it from a recreated object of the same name.
                                        type: string
                                        maxLength: 256
                                      generation:
                                        description: metadata.generation at the time of writing.
                                        type: integer
                                        format: int64
                                  desired:
                                    description: Number of desired pods.
                                    type: integer
                                  serving:
                                    description: Number of pods that are ready, other than briefly between crashes.
                                    type: integer
                                  updatedServing:
                                    description: Number of serving pods of the newest revision.
                                    type: integer
                                  flapping:
                                    description: Number of pods that are ready only between crashes.
                                    type: integer
                                  failure:
                                    description: >-
                                      Why pods of the newest revision fail, such as CrashLoopBackOff. Empty if they do not.
                                    type: string
                                    maxLength: 256
                                  secondsUntilCrash:
                                    description: >-
                                      How long a pod of the newest revision ran before a recent crash, if between one and
                                      ten minutes.
                                    type: integer
                              requests:
                                description: Its requests, for each source that has data.
                                type: array
                                maxItems: 4
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [requests, seconds, source]
                                  properties:
                                    source:
                                      description: Name of the source.
                                      type: string
                                      maxLength: 256
                                    isSelfReported:
                                      description: >-
                                        True if the serving pods count the requests, so that those which reach no pod are
                                        missing.
                                      type: boolean
                                    seconds:
                                      description: Length of the period.
                                      type: integer
                                    requests:
                                      description: Number of requests, without health checks and client errors.
                                      type: integer
                                    failures:
                                      description: Number of failed requests. Absent if the source cannot show failures.
                                      type: integer
                                    clientErrors:
                                      description: Number of further requests that got a client error, such as 404.
                                      type: integer
                                    latencyMilliseconds:
                                      description: Mean duration of a request. Absent if it was not measured.
                                      type: integer
                    after:
                      description: How they served in the minute before the result.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [target]
                      properties:
                        target:
                          description: The workload.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [name]
                          properties:
                            name:
                              description: The workload, as Kind/name.
                              type: string
                              maxLength: 256
                            pods:
                              description: Its pods at the end of the period, if they were observed then.
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [desired, serving, updatedServing, workload]
                              properties:
                                workload:
                                  description: The workload.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [apiVersion, kind, name]
                                  properties:
                                    apiVersion:
                                      description: API version of the object, for example apps/v1.
                                      type: string
                                      maxLength: 256
                                    kind:
                                      description: Kind of the object, for example Deployment.
                                      type: string
                                      maxLength: 256
                                    namespace:
                                      description: >-
                                        Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                      type: string
                                      maxLength: 256
                                    name:
                                      description: Name of the object.
                                      type: string
                                      maxLength: 256
                                    uid:
                                      description: >-
                                        UID of the object, which distinguishes it from a recreated object of the same name.
                                      type: string
                                      maxLength: 256
                                    generation:
                                      description: metadata.generation at the time of writing.
                                      type: integer
                                      format: int64
                                desired:
                                  description: Number of desired pods.
                                  type: integer
                                serving:
                                  description: Number of pods that are ready, other than briefly between crashes.
                                  type: integer
                                updatedServing:
                                  description: Number of serving pods of the newest revision.
                                  type: integer
                                flapping:
                                  description: Number of pods that are ready only between crashes.
                                  type: integer
                                failure:
                                  description: >-
                                    Why pods of the newest revision fail, such as CrashLoopBackOff. Empty if they do not.
                                  type: string
                                  maxLength: 256
                                secondsUntilCrash:
                                  description: >-
                                    How long a pod of the newest revision ran before a recent crash, if between one and ten
                                    minutes.
                                  type: integer
                            requests:
                              description: Its requests, for each source that has data.
                              type: array
                              maxItems: 4
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [requests, seconds, source]
                                properties:
                                  source:
                                    description: Name of the source.
                                    type: string
                                    maxLength: 256
                                  isSelfReported:
                                    description: >-
                                      True if the serving pods count the requests, so that those which reach no pod are missing.
                                    type: boolean
                                  seconds:
                                    description: Length of the period.
                                    type: integer
                                  requests:
                                    description: Number of requests, without health checks and client errors.
                                    type: integer
                                  failures:
                                    description: Number of failed requests. Absent if the source cannot show failures.
                                    type: integer
                                  clientErrors:
                                    description: Number of further requests that got a client error, such as 404.
                                    type: integer
                                  latencyMilliseconds:
                                    description: Mean duration of a request. Absent if it was not measured.
                                    type: integer
                        callers:
                          description: >-
                            The workloads in its namespace that call it, or that depend on another object of the change.
                          type: array
                          maxItems: 12
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [name]
                            properties:
                              name:
                                description: The workload, as Kind/name.
                                type: string
                                maxLength: 256
                              pods:
                                description: Its pods at the end of the period, if they were observed then.
                                type: object
                                x-kubernetes-map-type: atomic
                                required: [desired, serving, updatedServing, workload]
                                properties:
                                  workload:
                                    description: The workload.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    required: [apiVersion, kind, name]
                                    properties:
                                      apiVersion:
                                        description: API version of the object, for example apps/v1.
                                        type: string
                                        maxLength: 256
                                      kind:
                                        description: Kind of the object, for example Deployment.
                                        type: string
                                        maxLength: 256
                                      namespace:
                                        description: >-
                                          Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                                        type: string
                                        maxLength: 256
                                      name:
                                        description: Name of the object.
                                        type: string
                                        maxLength: 256
                                      uid:
                                        description: >-
                                          UID of the object, which distinguishes it from a recreated object of the same name.
                                        type: string
                                        maxLength: 256
                                      generation:
                                        description: metadata.generation at the time of writing.
                                        type: integer
                                        format: int64
                                  desired:
                                    description: Number of desired pods.
                                    type: integer
                                  serving:
                                    description: Number of pods that are ready, other than briefly between crashes.
                                    type: integer
                                  updatedServing:
                                    description: Number of serving pods of the newest revision.
                                    type: integer
                                  flapping:
                                    description: Number of pods that are ready only between crashes.
                                    type: integer
                                  failure:
                                    description: >-
                                      Why pods of the newest revision fail, such as CrashLoopBackOff. Empty if they do not.
                                    type: string
                                    maxLength: 256
                                  secondsUntilCrash:
                                    description: >-
                                      How long a pod of the newest revision ran before a recent crash, if between one and
                                      ten minutes.
                                    type: integer
                              requests:
                                description: Its requests, for each source that has data.
                                type: array
                                maxItems: 4
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [requests, seconds, source]
                                  properties:
                                    source:
                                      description: Name of the source.
                                      type: string
                                      maxLength: 256
                                    isSelfReported:
                                      description: >-
                                        True if the serving pods count the requests, so that those which reach no pod are
                                        missing.
                                      type: boolean
                                    seconds:
                                      description: Length of the period.
                                      type: integer
                                    requests:
                                      description: Number of requests, without health checks and client errors.
                                      type: integer
                                    failures:
                                      description: Number of failed requests. Absent if the source cannot show failures.
                                      type: integer
                                    clientErrors:
                                      description: Number of further requests that got a client error, such as 404.
                                      type: integer
                                    latencyMilliseconds:
                                      description: Mean duration of a request. Absent if it was not measured.
                                      type: integer
                    migration:
                      description: >-
                        Evidence that the fix's image migrated data, or why that cannot be ruled out. It prevents an automatic
                        undo.
                      type: string
                      maxLength: 1024
                    isAfterMerge:
                      description: >-
                        True if the merged pull request is verified because the attempt's patch was not enough.
                      type: boolean
                failedReverts:
                  description: >-
                    The reverts that did not help, including those of earlier Incidents about the same failure.
                  type: array
                  maxItems: 4
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [appliedAt, change, fieldDigests, measuredAt, objects]
                    properties:
                      change:
                        description: Description of the reverted change.
                        type: string
                        maxLength: 1024
                      objects:
                        description: The reverted objects, as Kind/namespace/name.
                        type: array
                        maxItems: 28
                        x-kubernetes-list-type: atomic
                        items: {type: string, maxLength: 256}
                      fieldDigests:
                        description: A digest of each written field with its old and new value.
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: atomic
                        items: {type: string, maxLength: 256}
                      appliedAt:
                        description: When the revert began.
                        type: string
                        format: date-time
                      measuredAt:
                        description: Time of the verdict.
                        type: string
                        format: date-time
                      inheritedAt:
                        description: >-
                          For the revert of an earlier Incident, the last time at which that Incident saw the failure.
                        type: string
                        format: date-time
                      isStillSuspected:
                        description: True if the change may have left lasting damage, such as a migration.
                        type: boolean
                timeline:
                  description: Events in chronological order.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [actor, at, reason]
                    properties:
                      at:
                        description: Time of the event.
                        type: string
                        format: date-time
                      actor:
                        description: 'Source of the event: the coordinator, the executor, an agent or a user.'
                        type: string
                        maxLength: 256
                      reason:
                        description: CamelCase reason.
                        type: string
                        maxLength: 256
                      message:
                        description: Description of the event.
                        type: string
                        maxLength: 1024
                      serial:
                        description: >-
                          Sequence number, starting at 1. Stays the same when other entries are dropped from a full timeline.
                        type: integer
                        minimum: 1
                      previousDigest:
                        description: SHA-256 of the previous entry's canonical JSON.
                        type: string
                        maxLength: 256
                      phase:
                        description: The new phase. Set on the last entry of a status update that changes the phase.
                        type: string
                        enum: [Pending, Diagnosing, Planning, Voting, AwaitingApproval, Executing, AwaitingMerge, Verifying,
                          RollingBack, Resolved, Escalated, Closed]
                      outcome:
                        description: The outcome, if this entry finished the Incident.
                        type: string
                        enum: [Remediated, Prevented, SelfHealed, Recommended, Rejected, RolledBack, Inconclusive, Expired,
                          Escalated, NoHarm]
                impact:
                  description: Estimated impact of the Incident. Unknown values are omitted.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [since, until]
                  properties:
                    since:
                      description: Measured start of the user impact or, if unknown, the time the first alert fired.
                      type: string
                      format: date-time
                    until:
                      description: End of the impact, or the time of the last measurement.
                      type: string
                      format: date-time
                    endUnconfirmed:
                      description: >-
                        True if the alerts do not show when the outage ended: they resolved during a scrape gap, or the target
                        was not seen to recover.
                      type: boolean
                    minutes:
                      description: Duration of the user impact.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The estimated value.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: Lower bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: Upper bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'Unit: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: The calculation, with its input values.
                          type: string
                          maxLength: 1024
                        source:
                          description: The data source.
                          type: string
                          maxLength: 256
                    failed:
                      description: Proportion of requests that failed during the impact.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The estimated value.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: Lower bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: Upper bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'Unit: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: The calculation, with its input values.
                          type: string
                          maxLength: 1024
                        source:
                          description: The data source.
                          type: string
                          maxLength: 256
                    users:
                      description: Number of affected users.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The estimated value.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: Lower bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: Upper bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'Unit: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: The calculation, with its input values.
                          type: string
                          maxLength: 1024
                        source:
                          description: The data source.
                          type: string
                          maxLength: 256
                    money:
                      description: Financial cost.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The estimated value.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: Lower bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: Upper bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'Unit: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: The calculation, with its input values.
                          type: string
                          maxLength: 1024
                        source:
                          description: The data source.
                          type: string
                          maxLength: 256
                    errorBudget:
                      description: Error budget consumed.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The estimated value.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: Lower bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: Upper bound.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'Unit: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: The calculation, with its input values.
                          type: string
                          maxLength: 1024
                        source:
                          description: The data source.
                          type: string
                          maxLength: 256
                    profile:
                      description: Name of the ServiceProfile that supplied the cost per minute.
                      type: string
                      maxLength: 256
                    byHand:
                      description: The ServiceProfile's manual recovery baseline.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [basis, minutes]
                      properties:
                        minutes:
                          description: Median minutes from the first alert to recovery.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        basis:
                          description: >-
                            Source of the baseline: which incidents, over what period. Shown with every derived estimate.
                          type: string
                          minLength: 1
                          maxLength: 256
                    unknown:
                      description: Values that could not be estimated, with reasons.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 1024}
                followUp:
                  description: The outcome of a certified plan that was not executed, according to the change journal.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [result]
                  properties:
                    result:
                      description: The way in which the problem ended.
                      type: string
                      enum: [SameChange, DifferentChange, RecoveredUnaided, Unknown]
                    changedAt:
                      description: Time of the users' change.
                      type: string
                      format: date-time
                    message:
                      description: Human-readable details.
                      type: string
                      maxLength: 1024
                explanation:
                  description: Language model output. It never affects decisions or actions.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, cost, inputTokens, milliseconds, model, outputTokens, prompt]
                  properties:
                    claims:
                      description: Up to two sentences that explain the evidence.
                      type: array
                      maxItems: 2
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [evidence, text]
                        properties:
                          text:
                            description: The sentence as the model wrote it.
                            type: string
                            maxLength: 1024
                          evidence:
                            description: >-
                              The cited evidence. Citations are checked to exist, but not to support the claim.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [kind, ref]
                              properties:
                                kind:
                                  description: Where the fact was read.
                                  type: string
                                  enum: [Object, Event, Metric, Log, Alert, Note]
                                ref:
                                  description: >-
                                    Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container
                                    of a log, or the alert's name.
                                  type: string
                                  maxLength: 1024
                                path:
                                  description: Field path in the object, the Event's reason, or the log line number.
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: The observed field value, measurement with unit, or log line.
                                  type: string
                                  maxLength: 1024
                                resourceVersion:
                                  description: resourceVersion at which the object was read.
                                  type: string
                                  maxLength: 256
                    dropped:
                      description: Number of discarded sentences; see answers for the reasons.
                      type: integer
                      minimum: 0
                    hypotheses:
                      description: Causes that a model suggests when the rules find none.
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [cause, confidence, evidence, model, text]
                        properties:
                          text:
                            description: The sentence as the model wrote it.
                            type: string
                            maxLength: 1024
                          evidence:
                            description: >-
                              The cited evidence. Citations are checked to exist, but not to support the claim.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [kind, ref]
                              properties:
                                kind:
                                  description: Where the fact was read.
                                  type: string
                                  enum: [Object, Event, Metric, Log, Alert, Note]
                                ref:
                                  description: >-
                                    Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container
                                    of a log, or the alert's name.
                                  type: string
                                  maxLength: 1024
                                path:
                                  description: Field path in the object, the Event's reason, or the log line number.
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: The observed field value, measurement with unit, or log line.
                                  type: string
                                  maxLength: 1024
                                resourceVersion:
                                  description: resourceVersion at which the object was read.
                                  type: string
                                  maxLength: 256
                          cause:
                            description: One of the built-in causes.
                            type: string
                            enum: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating,
                              UnschedulableResources, UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, VolumeClaimPending,
                              NodeCordoned, ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable, ConfigMissing,
                              VolumeMountFailed, PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged,
                              HarmfulChange, RolloutStuck, WorkInProgress, MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured,
                              ReplicaDegraded, AppNotAnswering, ApplicationError, PortConflict, VolumePermissionDenied, VolumeFull,
                              ResourceLimitReached, RBACForbidden, ScaledToZero, ReplicasChanged, RemovedByController, TargetGone,
                              ServiceSelectsNothing, ServiceWrongPort, ServiceProtocolMismatch, DependencyAddressWrong, GatewayMisrouted,
                              DNSResolutionFailure, TLSCertificateInvalid, NetworkPolicyBlocks, DependencyDown, FaultInjected,
                              DatabaseConnectionsExhausted, DatabaseCredentialsInvalid, DatabaseReadOnly, DatabaseLockContention,
                              ReplicationLag, CacheMemoryExhausted, MessageQueueBacklog, ConsumerStalled, CPUThrottled, CPUSaturated,
                              DiskSaturated, NetworkLatency, PacketLoss, TrafficSurge, DependencySlow, HPAAtMaximum, HPACannotScale,
                              JobFailed, CronJobFailing, DisruptionBlocked, NodeNotReady, NodePressure, NodeFaulty, KubeletDown,
                              ContainerRuntimeDown, KubeProxyDown, NetworkPluginDown, NodeClockSkewed, SchedulerDown, ControlPlaneDown,
                              CustomResourceFailed, ReconciliationPaused, ExhaustionPredicted, Unknown]
                          confidence:
                            description: Confidence in percent, capped at 40, which is too low to trigger any action.
                            type: integer
                            minimum: 0
                            maximum: 40
                          model:
                            description: The model that made the suggestion.
                            type: string
                            maxLength: 256
                    guidance:
                      description: Advice from the team's documents. Its sources are in answers.
                      type: array
                      maxItems: 2
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 1024}
                    recall:
                      description: Earlier incidents of the namespace, from an agent's memory.
                      type: array
                      maxItems: 2
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 1024}
                    guess:
                      description: A suggested target for an Incident that has none. It does not change spec.targetRef.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [finding, target]
                      properties:
                        target:
                          description: The workload that a model picked.
                          type: object
                          x-kubernetes-map-type: atomic
                          required: [apiVersion, kind, name]
                          properties:
                            apiVersion:
                              description: API version of the object, for example apps/v1.
                              type: string
                              maxLength: 256
                            kind:
                              description: Kind of the object, for example Deployment.
                              type: string
                              maxLength: 256
                            namespace:
                              description: Namespace of the object. Omitted for cluster-scoped objects such as Nodes.
                              type: string
                              maxLength: 256
                            name:
                              description: Name of the object.
                              type: string
                              maxLength: 256
                            uid:
                              description: >-
                                UID of the object, which distinguishes it from a recreated object of the same name.
                              type: string
                              maxLength: 256
                            generation:
                              description: metadata.generation at the time of writing.
                              type: integer
                              format: int64
                        finding:
                          description: >-
                            The problem that the rules found in that workload. A guess without a finding is dropped.
                          type: string
                          maxLength: 1024
                    summary:
                      description: Draft post-incident summary.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [evidence, part, text]
                        properties:
                          text:
                            description: The sentence as the model wrote it.
                            type: string
                            maxLength: 1024
                          evidence:
                            description: >-
                              The cited evidence. Citations are checked to exist, but not to support the claim.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [kind, ref]
                              properties:
                                kind:
                                  description: Where the fact was read.
                                  type: string
                                  enum: [Object, Event, Metric, Log, Alert, Note]
                                ref:
                                  description: >-
                                    Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container
                                    of a log, or the alert's name.
                                  type: string
                                  maxLength: 1024
                                path:
                                  description: Field path in the object, the Event's reason, or the log line number.
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: The observed field value, measurement with unit, or log line.
                                  type: string
                                  maxLength: 1024
                                resourceVersion:
                                  description: resourceVersion at which the object was read.
                                  type: string
                                  maxLength: 256
                          part:
                            description: The section that the sentence belongs to.
                            type: string
                            enum: [Summary, Cause, Response, Prevention]
                    translation:
                      description: >-
                        The Incident's status message in another language. Names, commands and numbers are unchanged.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [language, sentences]
                      properties:
                        language:
                          description: Language tag, for example de.
                          type: string
                          maxLength: 256
                        sentences:
                          description: The translated sentences.
                          type: array
                          maxItems: 4
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 1024}
                    likenesses:
                      description: Similarity scores that rank the past records found by keyword search.
                      type: array
                      maxItems: 10
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [uid]
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [percent, uid]
                        properties:
                          uid:
                            description: UID of the past record.
                            type: string
                            maxLength: 256
                          percent:
                            description: Similarity in percent; 100 is identical in meaning.
                            type: integer
                            minimum: 0
                            maximum: 100
                    answers:
                      description: All recorded responses.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [prompt]
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [at, cost, evidence, inputTokens, milliseconds, model, outputTokens, prompt, said]
                        properties:
                          prompt:
                            description: Name and version of the prompt.
                            type: string
                            maxLength: 256
                          model:
                            description: The provider's name for the model.
                            type: string
                            maxLength: 256
                          name:
                            description: The model's name in the configuration. Empty in older records.
                            type: string
                            maxLength: 256
                          inputTokens:
                            description: Number of input tokens.
                            type: integer
                            minimum: 0
                          outputTokens:
                            description: Number of output tokens.
                            type: integer
                            minimum: 0
                          cost:
                            description: Cost in US dollars.
                            type: string
                            maxLength: 256
                          milliseconds:
                            description: Response latency in milliseconds.
                            type: integer
                            minimum: 0
                          at:
                            description: Time of the response.
                            type: string
                            format: date-time
                          evidence:
                            description: SHA-256 of the evidence sent to the model.
                            type: string
                            maxLength: 256
                          context:
                            description: 'Additional prompt inputs: the team''s language and the candidate workloads.'
                            type: array
                            maxItems: 41
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          said:
                            description: The response with secrets redacted, complete enough to replay.
                            type: string
                            maxLength: 8192
                          sources:
                            description: Source documents cited by the provider.
                            type: array
                            maxItems: 5
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          used:
                            description: Number of items in the response that were used.
                            type: integer
                            minimum: 0
                          dropped:
                            description: Discarded items, each prefixed with the reason.
                            type: array
                            maxItems: 8
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 1024}
                    unanswered:
                      description: All requests that produced no usable response.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [at, cost, model, prompt, result, why]
                        properties:
                          prompt:
                            description: Name and version of the prompt.
                            type: string
                            maxLength: 256
                          model:
                            description: >-
                              The model's name in the configuration, or none if the guardrail blocked the evidence.
                            type: string
                            maxLength: 256
                          result:
                            description: Failed, Misshapen, Blocked or NotPaid, as in the metrics.
                            type: string
                            maxLength: 256
                          why:
                            description: Error of the last request.
                            type: string
                            maxLength: 1024
                          times:
                            description: Number of requests.
                            type: integer
                            minimum: 0
                          cost:
                            description: Total cost of the requests in US dollars.
                            type: string
                            maxLength: 256
                          at:
                            description: Time the last request finished.
                            type: string
                            format: date-time
                    model:
                      description: The first model that responded or, if none did, the first one called.
                      type: string
                      maxLength: 256
                    prompt:
                      description: Name and version of the prompt sent to that model.
                      type: string
                      maxLength: 256
                    inputTokens:
                      description: Number of input tokens.
                      type: integer
                      minimum: 0
                    outputTokens:
                      description: Number of output tokens.
                      type: integer
                      minimum: 0
                    cost:
                      description: Cost of all requests in US dollars, including failed ones.
                      type: string
                      maxLength: 256
                    milliseconds:
                      description: Latency of the first response in milliseconds.
                      type: integer
                      minimum: 0
                    at:
                      description: Time of the first response.
                      type: string
                      format: date-time
                investigation:
                  description: A language model's interpretation of cited evidence. No plan or vote depends on it.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, claims, cost, dropped, engine, model, partial, question, steps, tokens]
                  properties:
                    question:
                      description: The question.
                      type: string
                      maxLength: 1024
                    at:
                      description: Time of the evidence.
                      type: string
                      format: date-time
                    engine:
                      description: The rule engine's verdict, for comparison.
                      type: string
                      maxLength: 1024
                    model:
                      description: The last model that responded.
                      type: string
                      maxLength: 256
                    cause:
                      description: The model's interpretation of the cause.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [object, symptom, text]
                      properties:
                        object:
                          description: >-
                            An object that is connected to the symptom and cited as abnormal or changed, unless there is a
                            caution.
                          type: string
                          maxLength: 1024
                        text:
                          description: The model's interpretation. It is not checked against the rows.
                          type: string
                          maxLength: 1024
                        textType:
                          description: Marks `text` as a model's interpretation, which can be false.
                          type: string
                          enum: [ModelInterpretation]
                        symptom:
                          description: The present symptom that it explains.
                          type: string
                          maxLength: 1024
                        caution:
                          description: What the checks could not confirm about it.
                          type: string
                          maxLength: 256
                    disagreement:
                      description: Set if the model names an object as the cause that the engine does not.
                      type: string
                      maxLength: 1024
                    claims:
                      description: The claims that cite existing rows.
                      type: array
                      maxItems: 6
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [quote, result, source, text]
                        properties:
                          text:
                            description: The model's interpretation. It is not checked against the rows.
                            type: string
                            maxLength: 1024
                          textType:
                            description: Marks `text` as a model's interpretation, which can be false.
                            type: string
                            enum: [ModelInterpretation]
                          result:
                            description: ID of the first cited row's result.
                            type: string
                            maxLength: 256
                          source:
                            description: The first cited row's object, container or series.
                            type: string
                            maxLength: 256
                          quote:
                            description: Text of the first cited row, with links disabled.
                            type: string
                            maxLength: 1024
                          evidence:
                            description: The cited rows.
                            type: array
                            maxItems: 3
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              x-kubernetes-map-type: atomic
                              required: [finding, health, id, source, state, text, time]
                              properties:
                                id:
                                  description: ID of the row.
                                  type: string
                                  maxLength: 256
                                source:
                                  description: The object, container or series.
                                  type: string
                                  maxLength: 256
                                text:
                                  description: The content, with links and commands disabled.
                                  type: string
                                  maxLength: 1024
                                time:
                                  description: The time or period; empty if the row has none.
                                  type: string
                                  maxLength: 256
                                count:
                                  description: Number of log records or Events in the row.
                                  type: integer
                                state:
                                  description: The state of a result row. Neutral rows cannot support a cause.
                                  type: string
                                  enum: [Abnormal, Changed, Neutral]
                                finding:
                                  description: >-
                                    The reason for the state, and the row's age when the evidence was collected.
                                  type: string
                                  maxLength: 256
                                health:
                                  description: The status of the row's workload at that time, if known.
                                  type: string
                                  maxLength: 256
                    dropped:
                      description: Why the other claims were dropped.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 256}
                    steps:
                      description: The tool calls in order.
                      type: array
                      maxItems: 22
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [arguments, id, rows, status, tool]
                        properties:
                          id:
                            description: ID of the result, which claims cite.
                            type: string
                            maxLength: 256
                          tool:
                            description: Name of the tool.
                            type: string
                            maxLength: 256
                          arguments:
                            description: The arguments, with links and commands disabled.
                            type: string
                            maxLength: 256
                          status:
                            description: How a tool call ended. Only Empty means that there is no such data.
                            type: string
                            enum: [Ok, Empty, Truncated, Forbidden, Failed]
                          rows:
                            description: Number of rows returned.
                            type: integer
                          bytes:
                            description: Size of the result that was sent to the model.
                            type: integer
                          refusal:
                            description: Why the preview of a fix was refused.
                            type: string
                            maxLength: 256
                    partial:
                      description: Why the investigation stopped early; empty if it did not.
                      type: string
                      maxLength: 1024
                    cost:
                      description: Cost in US dollars, including failed requests.
                      type: string
                      maxLength: 256
                      pattern: ^[0-9]+([.][0-9]+)?$
                    tokens:
                      description: Number of input and output tokens.
                      type: integer
                    transcript:
                      description: >-
                        Stored JSON for `investigate --replay`. It has only the cited rows, which are untrusted.
                      type: string
                      maxLength: 32768
                    fixProposal:
                      description: Name of the FixProposal that the model submitted.
                      type: string
                      maxLength: 256
                    advice:
                      description: >-
                        A fix that the model could not propose, such as one that needs a command inside a container.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [text]
                      properties:
                        text:
                          description: The model's unchecked advice, with links and commands disabled.
                          type: string
                          maxLength: 1024
                        runbook:
                          description: An existing Runbook that the model suggests. Naming it does not run it.
                          type: string
                          maxLength: 256
                    planDigest:
                      description: Digest of the plan that awaited approval, if this is a second opinion on it.
                      type: string
                      maxLength: 256
                    heldFix:
                      description: >-
                        The changes that a second opinion would make instead. They were previewed, but not submitted.
                      type: string
                      maxLength: 1024
                    noFixReason:
                      description: >-
                        Why the model had no tools to propose a fix, although the investigator may propose fixes.
                      type: string
                      maxLength: 256
                    failureDigest:
                      description: >-
                        Identifies the investigated failure, so that further alerts about it start no other investigation.
                      type: string
                      maxLength: 256
                investigationDueAt:
                  description: >-
                    When the automatic investigation of an escalated Incident should have ended. It is only displayed.
                  type: string
                  format: date-time
                memory:
                  description: The result of searching the configured memory store. It is only displayed.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at]
                  properties:
                    at:
                      description: Time of the search.
                      type: string
                      format: date-time
                    matches:
                      description: Matches, most similar first.
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [percent, record]
                        properties:
                          record:
                            description: The record in the store.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [began, name, namespace, uid]
                            properties:
                              uid:
                                description: Unique ID of the record.
                                type: string
                                maxLength: 256
                              namespace:
                                description: >-
                                  Namespace of the Incident. Empty for a post-mortem that all namespaces may see.
                                type: string
                                maxLength: 256
                              name:
                                description: Name of the Incident or document.
                                type: string
                                maxLength: 256
                              began:
                                description: Time of the first alert.
                                type: string
                                format: date-time
                              alerts:
                                description: Names of the alerts.
                                type: array
                                maxItems: 5
                                x-kubernetes-list-type: atomic
                                items: {type: string, maxLength: 256}
                              target:
                                description: Kind/name.
                                type: string
                                maxLength: 256
                              around:
                                description: Other objects cited in the diagnosis.
                                type: array
                                maxItems: 5
                                x-kubernetes-list-type: atomic
                                items: {type: string, maxLength: 256}
                              cause:
                                description: Category of the cause.
                                type: string
                                maxLength: 256
                              confidence:
                                description: Confidence in the cause.
                                type: integer
                                minimum: 0
                                maximum: 100
                              isConfirmed:
                                description: True if the cause was confirmed, for example by a verified revert.
                                type: boolean
                              says:
                                description: One-sentence summary of the cause, or the application's error message.
                                type: string
                                maxLength: 256
                              tried:
                                description: Attempted fixes.
                                type: array
                                maxItems: 3
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [action]
                                  properties:
                                    action:
                                      description: Name of the action.
                                      type: string
                                      maxLength: 256
                                    change:
                                      description: Description of the change.
                                      type: string
                                      maxLength: 256
                                    helped:
                                      description: None if the result is unknown or a user undid the change.
                                      type: boolean
                                    takenBack:
                                      description: True if a user requested an undo, regardless of the result.
                                      type: boolean
                                    runbook:
                                      description: Name of the Runbook. Empty for a manual fix.
                                      type: string
                                      maxLength: 256
                              outcome:
                                description: Empty while the Incident is open.
                                type: string
                                maxLength: 256
                              reason:
                                description: The reason that a user gave for their decision.
                                type: string
                                maxLength: 256
                              correction:
                                description: A user's correction of the cause.
                                type: string
                                maxLength: 256
                              story:
                                description: Summary of the post-mortem.
                                type: string
                                maxLength: 1024
                              links:
                                description: Links to further details.
                                type: array
                                maxItems: 3
                                x-kubernetes-list-type: atomic
                                items: {type: string, maxLength: 256}
                              source:
                                description: Origin of an imported record. Empty for this cluster's Incidents.
                                type: string
                                maxLength: 256
                          percent:
                            description: Similarity in percent.
                            type: integer
                            minimum: 0
                            maximum: 100
                    failed:
                      description: True if the store was unavailable. The coordinator logs the error.
                      type: boolean
                problem:
                  description: >-
                    The observed state of the underlying problem, which can outlast the Incident. Pages follow it.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    initialSeverity:
                      description: >-
                        Severity at which notifications were first routed. A higher spec.severity routes them again.
                      type: string
                      enum: [Critical, Warning, Info]
                    silencedSince:
                      description: Since when every firing alert has been silenced in Alertmanager.
                      type: string
                      format: date-time
                    waitSilencedAt:
                      description: >-
                        Only in Incidents of earlier releases: when a silence cancelled a write without a response.
                      type: string
                      format: date-time
                    healthySince:
                      description: Since when the alerts have been inactive and the target healthy or deleted.
                      type: string
                      format: date-time
                    recoveredAt:
                      description: When the recovery had lasted long enough to resolve pages.
                      type: string
                      format: date-time
                    resumedAt:
                      description: When a silence last ended, or the problem recurred after a recovery.
                      type: string
                      format: date-time
                    message:
                      description: The evidence for the recovery.
                      type: string
                      maxLength: 1024
                failure:
                  description: The failure to which the diagnosis, plan, approval, claim and snooze apply.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [identity]
                  properties:
                    identity:
                      description: The failure at its worst, so that a relapse is not mistaken for a new one.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [mode, observedAt, severity]
                      properties:
                        observedAt:
                          description: Time of the observation.
                          type: string
                          format: date-time
                        revision:
                          description: Digest of the target's pod template. Empty if it has none.
                          type: string
                          maxLength: 256
                        mode:
                          description: >-
                            How a failure shows in the target's pods. AlertOnly: none fails. Degraded: some fail. Down: all
                            fail.
                          type: string
                          enum: [AlertOnly, Degraded, Down]
                        severity:
                          description: Severity of the Incident.
                          type: string
                          enum: [Critical, Warning, Info]
                        alerts:
                          description: Digests of the alert names.
                          type: array
                          maxItems: 50
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 256}
                        lastAlertAt:
                          description: Start of the newest alert.
                          type: string
                          format: date-time
                    fixRevision:
                      description: Digest of the pod template after the operator's last fix or undo.
                      type: string
                      maxLength: 256
                    suspected:
                      description: New symptoms, while a diagnosis checks whether they have the same cause.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [mode, observedAt, severity]
                      properties:
                        observedAt:
                          description: Time of the observation.
                          type: string
                          format: date-time
                        revision:
                          description: Digest of the target's pod template. Empty if it has none.
                          type: string
                          maxLength: 256
                        mode:
                          description: >-
                            How a failure shows in the target's pods. AlertOnly: none fails. Degraded: some fail. Down: all
                            fail.
                          type: string
                          enum: [AlertOnly, Degraded, Down]
                        severity:
                          description: Severity of the Incident.
                          type: string
                          enum: [Critical, Warning, Info]
                        alerts:
                          description: Digests of the alert names.
                          type: array
                          maxItems: 50
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 256}
                        lastAlertAt:
                          description: Start of the newest alert.
                          type: string
                          format: date-time
                    changedAt:
                      description: When this failure replaced an earlier one. Omitted for the Incident's first failure.
                      type: string
                      format: date-time
                    outageChangedAt:
                      description: When a new failure last began that was not part of the outage before it.
                      type: string
                      format: date-time
                    afterRound:
                      description: The last voting round about an earlier failure.
                      type: integer
                      minimum: 0
                    earlierClaim:
                      description: >-
                        spec.claim.at of a claim for an earlier failure. It still stops changes, but acknowledges no page.
                      type: string
                      format: date-time
                    earlierSnooze:
                      description: spec.snooze.until of a snooze for an earlier failure. It delays no reminder.
                      type: string
                      format: date-time
                interruption:
                  description: >-
                    The latest escalation that a silent component of the operator caused. The Incident resumes when it returns.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, components, serial, state, step]
                  properties:
                    step:
                      description: The step that timed out.
                      type: string
                      enum: [Diagnosis, Planning, Voting, Approval, Execution, Verification]
                    state:
                      description: 'Waiting: the Incident may still resume. Resumed: it has. Abandoned: it will not.'
                      type: string
                      enum: [Waiting, Resumed, Abandoned]
                    at:
                      description: Time of the timeout.
                      type: string
                      format: date-time
                    serial:
                      description: Serial number of the timeline entry that escalated the Incident.
                      type: integer
                      minimum: 0
                    components:
                      description: Names of the silent components' Leases.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 256}
                    needed:
                      description: Number of these components that must return.
                      type: integer
                      minimum: 1
                    resumptions:
                      description: Number of times that the Incident has resumed.
                      type: integer
                      minimum: 0
                    resumedAt:
                      description: Time of the last resumption. Statements from before it are ignored.
                      type: string
                      format: date-time
                attention:
                  description: Whether a person is needed, why, and by when. Notifications follow it.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [reason, state]
                  properties:
                    state:
                      description: Whether a person is needed. NotYet opens no page, and leaves an open one as it is.
                      type: string
                      enum: [NotYet, Needed, Acknowledged, Ended]
                    reason:
                      description: The row of the page table that decided, in CamelCase.
                      type: string
                      maxLength: 256
                    dueAt:
                      description: In state NotYet, the time from which an outage without a fix pages.
                      type: string
                      format: date-time
                    serial:
                      description: Serial number of the timeline entry that pages and reminders refer to.
                      type: integer
                      minimum: 1
                    observedSerial:
                      description: Serial number of the last timeline entry that changed the phase before this decision.
                      type: integer
                      minimum: 0
                    detail:
                      description: Set while `serial` refers to a FixOverdue entry.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [outage]
                      properties:
                        outage:
                          description: The measured impact, or the failure that paged.
                          type: string
                          maxLength: 1024
                        wait:
                          description: Why no fix is in effect. Empty if the page is about an applied fix.
                          type: string
                          maxLength: 1024
                        diagnosis:
                          description: The summary of the suspected cause, if there is one.
                          type: string
                          maxLength: 1024
                finalCheck:
                  description: >-
                    A check just before an escalation that found the unchanged target better than its diagnosis suggests.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [alerts, pods, result]
                  properties:
                    result:
                      description: >-
                        Ready: the pods are ready, but an alert still fires. Healthy: nothing fails, so the target may have
                        recovered.
                      type: string
                      enum: [Ready, Healthy]
                    pods:
                      description: The state of the pods.
                      type: string
                      maxLength: 1024
                    alerts:
                      description: The state of the alerts.
                      type: string
                      maxLength: 1024
                escalateSevereHarm:
                  description: >-
                    Only in Incidents of earlier releases: whether severe harm could make the Incident Critical.
                  type: boolean
                severeHarm:
                  description: The harm that made the Incident Critical. It is never withdrawn.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, message]
                  properties:
                    at:
                      description: Time of the measurement.
                      type: string
                      format: date-time
                    message:
                      description: The measurement.
                      type: string
                      maxLength: 1024
                lateDetection:
                  description: >-
                    Only in Incidents of earlier releases: a harmful change that waited for an alert while the detector was
                    off.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [changedAt]
                  properties:
                    changedAt:
                      description: Time of the change.
                      type: string
                      format: date-time
                    chartValues:
                      description: The chart values that were off.
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 256}
                    policySetting:
                      description: The setting that the policy lacked.
                      type: string
                      maxLength: 256
                delivered:
                  description: Per notification destination, the timeline serial number up to which delivery is complete.
                  type: object
                  maxProperties: 16
                  additionalProperties: {type: integer}
                told:
                  description: Per notification destination, the last delivery time, thread and page state.
                  type: object
                  maxProperties: 16
                  additionalProperties:
                    type: object
                    x-kubernetes-map-type: atomic
                    properties:
                      at:
                        description: Time of the last delivered message.
                        type: string
                        format: date-time
                      thread:
                        description: Thread ID returned by the destination, used for follow-up messages.
                        type: string
                        maxLength: 256
                      missed:
                        description: Serial number of a timeline entry that could not be delivered, if any.
                        type: integer
                      reported:
                        description: Time the destination accepted or rejected the report.
                        type: string
                        format: date-time
                      requested:
                        description: >-
                          Only in Incidents of earlier releases: the serial number of the last delivered approval request.
                        type: integer
                      adviceAt:
                        description: Time of the last investigation whose advice was sent.
                        type: string
                        format: date-time
                      insightsAt:
                        description: >-
                          Time of the newest model output or memory search that the destination accepted or rejected.
                        type: string
                        format: date-time
                      recoveryAt:
                        description: >-
                          Time of the newest change of the condition Recovered that the destination accepted or rejected.
                        type: string
                        format: date-time
                      page:
                        description: >-
                          State of a destination's page. Digested: triggered as part of a digest. Retriggered: triggered although
                          the Incident was already acknowledged.
                        type: string
                        enum: [NotPaged, Triggered, Digested, Acknowledged, Retriggered, Resolved]
                      severity:
                        description: Severity of its last page.
                        type: string
                        enum: [Critical, Warning, Info]
                      digest:
                        description: ID of the digest whose page stays open for this Incident.
                        type: string
                        maxLength: 256
                recorded:
                  description: Delivery progress per audit sink.
                  type: object
                  maxProperties: 4
                  additionalProperties:
                    type: object
                    x-kubernetes-map-type: atomic
                    properties:
                      number:
                        description: Number of the last delivered event.
                        type: integer
                        minimum: 0
                      digest:
                        description: Digest of the last delivered event, which the next event references.
                        type: string
                        maxLength: 256
                      serial:
                        description: Serial number of the last delivered timeline entry.
                        type: integer
                        minimum: 0
                      state:
                        description: Digest of the final Incident snapshot. Empty until the snapshot is delivered.
                        type: string
                        maxLength: 256
                      at:
                        description: Time the final snapshot was delivered.
                        type: string
                        format: date-time
