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
          description: Where it stands.
        - name: Cause
          type: string
          jsonPath: .status.cause
          description: The first hypothesis.
        - name: Action
          type: string
          jsonPath: .status.action
          description: What is, or was, done.
        - name: Outcome
          type: string
          jsonPath: .status.outcome
          description: How it ended.
        - name: About
          type: string
          jsonPath: .spec.targetRef.name
          description: Name of the target; the wide column Target has its kind, too.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Severity
          type: string
          jsonPath: .spec.severity
          priority: 1
          description: How bad it is.
        - name: Target
          type: string
          jsonPath: .status.target
          priority: 1
          description: What it is about.
        - name: Votes
          type: string
          jsonPath: .status.votes
          priority: 1
          description: Approvals of all agents.
        - name: Confidence
          type: integer
          jsonPath: .status.confidence
          priority: 1
          description: Of the first hypothesis, 0-100.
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
          description: Of language models, in US dollars.
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
          description: The latest news.
      selectableFields:
        - {jsonPath: .status.phase}
      schema:
        openAPIV3Schema:
          description: What happened, what was said and decided about it, what was done, and whether it helped.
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
              description: What happened, to what. Written by the gateway and by people.
              type: object
              default: {}
              x-kubernetes-validations:
                - rule: >-
                    !has(oldSelf.targetRef) || (has(self.targetRef) && self.targetRef.kind == oldSelf.targetRef.kind && self.targetRef.name
                    == oldSelf.targetRef.name && (has(self.targetRef.__namespace__) ? self.targetRef.__namespace__ : '') ==
                    (has(oldSelf.targetRef.__namespace__) ? oldSelf.targetRef.__namespace__ : ''))
                  message: >-
                    spec.targetRef cannot be changed once it is set: plans and votes rest on it; create another Incident for
                    another target
                - rule: >-
                    !has(oldSelf.approval) || (has(self.approval) && (self.approval == oldSelf.approval || self.approval.planDigest
                    != oldSelf.approval.planDigest))
                  message: >-
                    spec.approval cannot be changed or removed once this plan is decided about; to take back what was done
                    use spec.undo (kubectl incident undo)
                - rule: >-
                    !has(oldSelf.undo) || (has(self.undo) && (self.undo == oldSelf.undo || self.undo.planDigest != oldSelf.undo.planDigest))
                  message: spec.undo cannot be changed or removed once this plan's undo is asked for
              properties:
                alerts:
                  description: The alerts that this Incident is about.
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
                        description: As Alertmanager writes it.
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
                        description: When it began to fire.
                        type: string
                        format: date-time
                      endsAt:
                        description: When it was resolved.
                        type: string
                        format: date-time
                      generatorURL:
                        description: Link to the rule's graph.
                        type: string
                        maxLength: 1024
                omittedAlerts:
                  description: >-
                    Alerts that belong here and are only counted: beyond the list's bound, or truncated by Alertmanager.
                  type: integer
                  minimum: 0
                severity:
                  description: Severity, from the alerts' labels.
                  type: string
                  enum: [Critical, Warning, Info]
                  default: Warning
                targetRef:
                  description: >-
                    The workload, node or volume that it is about. Left out when no alert names one: then the Incident is
                    diagnosed and escalated.
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                    - rule: size(self.kind) > 0 && size(self.name) > 0
                      message: targetRef needs a kind and a name; leave targetRef out when no alert names a target
                  required: [apiVersion, kind, name]
                  properties:
                    apiVersion:
                      description: For example apps/v1.
                      type: string
                      maxLength: 256
                    kind:
                      description: For example Deployment.
                      type: string
                      maxLength: 256
                    namespace:
                      description: Namespace of the object; left out for a cluster-level object such as a Node.
                      type: string
                      maxLength: 256
                    name:
                      description: Name of the object.
                      type: string
                      maxLength: 256
                    uid:
                      description: 'Pins one incarnation: an object of the same name with another UID is another object.'
                      type: string
                      maxLength: 256
                    generation:
                      description: metadata.generation at the time of writing.
                      type: integer
                      format: int64
                description:
                  description: For people.
                  type: string
                  maxLength: 8192
                groupKey:
                  description: Alertmanager's group key.
                  type: string
                  maxLength: 1024
                predicted:
                  description: 'Nothing fires yet: a forecast says that it will.'
                  type: boolean
                storm:
                  description: Stands for an alert storm of the namespace.
                  type: boolean
                approval:
                  description: A person's decision about one plan (kubectl incident approve, or reject).
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [approver, decision, planDigest]
                  properties:
                    planDigest:
                      description: 'Digest of the plan that is decided about: status.plan.digest.'
                      type: string
                      pattern: ^sha256:[0-9a-f]{64}$
                    decision:
                      description: Approve or Reject.
                      type: string
                      pattern: ^(Approve|Reject)$
                    approver:
                      description: User name of who decides. Admission refuses any other than the one who asks.
                      type: string
                      maxLength: 256
                    reason:
                      description: Why, for the record.
                      type: string
                      maxLength: 1024
                undo:
                  description: A person's wish to take back what was done (kubectl incident undo).
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [planDigest, requester]
                  properties:
                    planDigest:
                      description: Digest of the plan whose effect is to be taken back.
                      type: string
                      pattern: ^sha256:[0-9a-f]{64}$
                    requester:
                      description: User name of who asks. Admission refuses any other.
                      type: string
                      maxLength: 256
                    reason:
                      description: Why, for the record.
                      type: string
                      maxLength: 1024
                claim:
                  description: >-
                    A person works on it, and the operator looks on: it goes on to diagnose and to propose, and changes nothing
                    (kubectl incident claim).
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, by]
                  properties:
                    by:
                      description: User name of who took it over. Admission refuses any other than the one who asks.
                      type: string
                      maxLength: 256
                    at:
                      description: When.
                      type: string
                      format: date-time
                snooze:
                  description: Reminders and steps of escalation wait (kubectl incident snooze). Nothing else does.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [by, until]
                  properties:
                    by:
                      description: User name of who asked for it. Admission refuses any other than the one who asks.
                      type: string
                      maxLength: 256
                    until:
                      description: When they go on.
                      type: string
                      format: date-time
            status:
              description: >-
                What was said, decided and done. Written by the coordinator only, but for execution, which the executor alone
                writes.
              type: object
              default: {phase: Pending}
              properties:
                observedGeneration:
                  description: metadata.generation that status is about.
                  type: integer
                  format: int64
                phase:
                  description: Where the Incident stands. For people; machines read the conditions.
                  type: string
                  enum: [Pending, Diagnosing, Planning, Voting, AwaitingApproval, Executing, Verifying, RollingBack, Resolved,
                    Escalated, Closed]
                outcome:
                  description: How it ended; left out while it has not.
                  type: string
                  enum: [Remediated, Prevented, SelfHealed, Recommended, Rejected, RolledBack, Inconclusive, Expired, Escalated]
                message:
                  description: The latest news in one sentence.
                  type: string
                  maxLength: 1024
                startedAt:
                  description: When the coordinator took it up.
                  type: string
                  format: date-time
                finishedAt:
                  description: When it ended.
                  type: string
                  format: date-time
                deadline:
                  description: When the current phase is given up.
                  type: string
                  format: date-time
                conditions:
                  description: Diagnosed, Planned, ConsensusReached, Approved, Executed, Verified, Resolved; and Claimed.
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
                        description: What it is about, for example Resolved.
                        type: string
                        maxLength: 256
                      status:
                        description: True, False or Unknown.
                        type: string
                        pattern: ^(True|False|Unknown)$
                      reason:
                        description: CamelCase reason; the Event of the same transition has the same one.
                        type: string
                        maxLength: 256
                      message:
                        description: For people.
                        type: string
                        maxLength: 1024
                      observedGeneration:
                        description: metadata.generation that the condition is about.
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
                cascade:
                  description: The open Incident that this one is an effect of, and waits, or waited, for.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [incident, since]
                  properties:
                    incident:
                      description: Namespace/name of the root's Incident.
                      type: string
                      maxLength: 256
                    since:
                      description: When the wait began.
                      type: string
                      format: date-time
                    message:
                      description: 'Why: the chain from one target to the other.'
                      type: string
                      maxLength: 1024
                assessment:
                  description: What detection said.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [severity, state]
                  properties:
                    type:
                      description: Always Assessment.
                      type: string
                      enum: [Assessment]
                    state:
                      description: Whether the symptom is there. Unknown when it could not be read.
                      type: string
                      enum: [Firing, Flapping, Gone, Unknown]
                    severity:
                      description: Severity as detection sees it.
                      type: string
                      enum: [Critical, Warning, Info]
                    storm:
                      description: Part of an alert storm.
                      type: boolean
                    target:
                      description: The workload as detection sees it.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [apiVersion, kind, name]
                      properties:
                        apiVersion:
                          description: For example apps/v1.
                          type: string
                          maxLength: 256
                        kind:
                          description: For example Deployment.
                          type: string
                          maxLength: 256
                        namespace:
                          description: Namespace of the object; left out for a cluster-level object such as a Node.
                          type: string
                          maxLength: 256
                        name:
                          description: Name of the object.
                          type: string
                          maxLength: 256
                        uid:
                          description: >-
                            Pins one incarnation: an object of the same name with another UID is another object.
                          type: string
                          maxLength: 256
                        generation:
                          description: metadata.generation at the time of writing.
                          type: integer
                          format: int64
                    message:
                      description: For people.
                      type: string
                      maxLength: 1024
                    evidence:
                      description: The facts that it rests on.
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
                            description: Field path inside of the object, the event's reason, or which line of the log.
                            type: string
                            maxLength: 1024
                          value:
                            description: 'What stood there: the field''s value, the number with its unit, the log line.'
                            type: string
                            maxLength: 1024
                          resourceVersion:
                            description: resourceVersion at which the object was read.
                            type: string
                            maxLength: 256
                hypotheses:
                  description: What diagnosis said, best first.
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
                          PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged, RolloutStuck,
                          WorkInProgress, MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured, AppNotAnswering, ApplicationError,
                          PortConflict, VolumePermissionDenied, VolumeFull, ResourceLimitReached, RBACForbidden, ScaledToZero,
                          ReplicasChanged, RemovedByController, TargetGone, ServiceSelectsNothing, ServiceWrongPort, ServiceProtocolMismatch,
                          DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure, TLSCertificateInvalid, NetworkPolicyBlocks,
                          DependencyDown, FaultInjected, DatabaseConnectionsExhausted, DatabaseCredentialsInvalid, DatabaseReadOnly,
                          DatabaseLockContention, ReplicationLag, CacheMemoryExhausted, MessageQueueBacklog, CPUThrottled,
                          CPUSaturated, DiskSaturated, NetworkLatency, PacketLoss, TrafficSurge, DependencySlow, HPAAtMaximum,
                          HPACannotScale, JobFailed, CronJobFailing, DisruptionBlocked, NodeNotReady, NodePressure, NodeFaulty,
                          KubeletDown, ContainerRuntimeDown, KubeProxyDown, NetworkPluginDown, NodeClockSkewed, SchedulerDown,
                          ControlPlaneDown, CustomResourceFailed, ReconciliationPaused, Unknown]
                      object:
                        description: The object that is the cause, when that is not the target itself.
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [apiVersion, kind, name]
                        properties:
                          apiVersion:
                            description: For example apps/v1.
                            type: string
                            maxLength: 256
                          kind:
                            description: For example Deployment.
                            type: string
                            maxLength: 256
                          namespace:
                            description: Namespace of the object; left out for a cluster-level object such as a Node.
                            type: string
                            maxLength: 256
                          name:
                            description: Name of the object.
                            type: string
                            maxLength: 256
                          uid:
                            description: >-
                              Pins one incarnation: an object of the same name with another UID is another object.
                            type: string
                            maxLength: 256
                          generation:
                            description: metadata.generation at the time of writing.
                            type: integer
                            format: int64
                      confidence:
                        description: 0-100.
                        type: integer
                        minimum: 0
                        maximum: 100
                      summary:
                        description: For people, one sentence.
                        type: string
                        maxLength: 1024
                      evidence:
                        description: The facts that it rests on.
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
                              description: Field path inside of the object, the event's reason, or which line of the log.
                              type: string
                              maxLength: 1024
                            value:
                              description: 'What stood there: the field''s value, the number with its unit, the log line.'
                              type: string
                              maxLength: 1024
                            resourceVersion:
                              description: resourceVersion at which the object was read.
                              type: string
                              maxLength: 256
                      facts:
                        description: Parameters that runbooks may refer to as ${facts.NAME}.
                        type: object
                        maxProperties: 32
                        additionalProperties: {type: string, maxLength: 256}
                      analyser:
                        description: The question of the diagnosis whose rules found it.
                        type: string
                        maxLength: 256
                gaps:
                  description: What could not be read, and so is not known.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items: {type: string, maxLength: 1024}
                forecast:
                  description: What prediction said.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [abstained]
                  properties:
                    type:
                      description: Always Forecast.
                      type: string
                      enum: [Forecast]
                    abstained:
                      description: True when there were too few points; message says how many.
                      type: boolean
                    series:
                      description: The series that drives the forecast.
                      type: string
                      maxLength: 1024
                    current:
                      description: Its value now, with the unit.
                      type: string
                      maxLength: 256
                    limit:
                      description: The value at which it is exhausted, with the unit.
                      type: string
                      maxLength: 256
                    slopePerHour:
                      description: Robust trend, in the series' unit per hour.
                      type: string
                      maxLength: 256
                    exhaustionSeconds:
                      description: >-
                        Best estimate of the time to exhaustion, in seconds from the statement; left out when there is none
                        ahead.
                      type: integer
                    exhaustionLowSeconds:
                      description: Lower end of the interval, in seconds.
                      type: integer
                    exhaustionHighSeconds:
                      description: Upper end of the interval, in seconds.
                      type: integer
                    message:
                      description: For people.
                      type: string
                      maxLength: 1024
                    evidence:
                      description: The facts that it rests on.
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
                            description: Field path inside of the object, the event's reason, or which line of the log.
                            type: string
                            maxLength: 1024
                          value:
                            description: 'What stood there: the field''s value, the number with its unit, the log line.'
                            type: string
                            maxLength: 1024
                          resourceVersion:
                            description: resourceVersion at which the object was read.
                            type: string
                            maxLength: 256
                story:
                  description: 'What communication said: the account for people.'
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
                  description: Raised each time that new plans are asked for.
                  type: integer
                  minimum: 0
                doubts:
                  description: >-
                    Cause/runbook for each that failed more often than it helped: against that cause others come first.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items: {type: string, maxLength: 256}
                doubted:
                  description: The Runbooks of doubts that are doubted against a cause of this Incident.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items: {type: string, maxLength: 256}
                plan:
                  description: The plan that is voted on, awaits approval, or was carried out.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [cause, issuedAt, object, risk, runbook, steps]
                  properties:
                    digest:
                      description: SHA-256 over the canonical JSON of all else but summary.
                      type: string
                      pattern: ^(sha256:[0-9a-f]{64})?$
                    incidentUid:
                      description: UID of the Incident that the plan is for.
                      type: string
                      maxLength: 256
                    issuedAt:
                      description: 'Argument of the actions: whoever recomputes the steps with it must get the same ones.'
                      type: string
                      format: date-time
                    runbook:
                      description: Name of the Runbook that it comes from.
                      type: string
                      maxLength: 256
                    cause:
                      description: The cause that it acts on.
                      type: string
                      enum: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating,
                        UnschedulableResources, UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, VolumeClaimPending,
                        NodeCordoned, ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable, ConfigMissing, VolumeMountFailed,
                        PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged, RolloutStuck, WorkInProgress,
                        MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured, AppNotAnswering, ApplicationError, PortConflict,
                        VolumePermissionDenied, VolumeFull, ResourceLimitReached, RBACForbidden, ScaledToZero, ReplicasChanged,
                        RemovedByController, TargetGone, ServiceSelectsNothing, ServiceWrongPort, ServiceProtocolMismatch,
                        DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure, TLSCertificateInvalid, NetworkPolicyBlocks,
                        DependencyDown, FaultInjected, DatabaseConnectionsExhausted, DatabaseCredentialsInvalid, DatabaseReadOnly,
                        DatabaseLockContention, ReplicationLag, CacheMemoryExhausted, MessageQueueBacklog, CPUThrottled, CPUSaturated,
                        DiskSaturated, NetworkLatency, PacketLoss, TrafficSurge, DependencySlow, HPAAtMaximum, HPACannotScale,
                        JobFailed, CronJobFailing, DisruptionBlocked, NodeNotReady, NodePressure, NodeFaulty, KubeletDown,
                        ContainerRuntimeDown, KubeProxyDown, NetworkPluginDown, NodeClockSkewed, SchedulerDown, ControlPlaneDown,
                        CustomResourceFailed, ReconciliationPaused, Unknown]
                    object:
                      description: The object that the runbook was applied to.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [apiVersion, kind, name]
                      properties:
                        apiVersion:
                          description: For example apps/v1.
                          type: string
                          maxLength: 256
                        kind:
                          description: For example Deployment.
                          type: string
                          maxLength: 256
                        namespace:
                          description: Namespace of the object; left out for a cluster-level object such as a Node.
                          type: string
                          maxLength: 256
                        name:
                          description: Name of the object.
                          type: string
                          maxLength: 256
                        uid:
                          description: >-
                            Pins one incarnation: an object of the same name with another UID is another object.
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
                            description: Entry of the catalogue.
                            type: string
                            enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod, CordonNode,
                              UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv, ExpandVolume,
                              DeleteJob, RunJob, LimitTraffic, RevertChange, GitOpsProposal, Escalate]
                          target:
                            description: The one object that is written to.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [apiVersion, kind, name]
                            properties:
                              apiVersion:
                                description: For example apps/v1.
                                type: string
                                maxLength: 256
                              kind:
                                description: For example Deployment.
                                type: string
                                maxLength: 256
                              namespace:
                                description: Namespace of the object; left out for a cluster-level object such as a Node.
                                type: string
                                maxLength: 256
                              name:
                                description: Name of the object.
                                type: string
                                maxLength: 256
                              uid:
                                description: >-
                                  Pins one incarnation: an object of the same name with another UID is another object.
                                type: string
                                maxLength: 256
                              generation:
                                description: metadata.generation at the time of writing.
                                type: integer
                                format: int64
                          parameters:
                            description: What the action was asked to do.
                            type: object
                            maxProperties: 16
                            additionalProperties: {type: string, maxLength: 256}
                          verb:
                            description: >-
                              What the executor asks of the API server; None writes nothing and asks people instead.
                            type: string
                            enum: [Patch, Create, Delete, Evict, None]
                          subresource:
                            description: For example resize.
                            type: string
                            maxLength: 256
                          operations:
                            description: JSON Patch to carry out.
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
                            description: Values of the fields to be changed, before.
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
                            description: How it is taken back.
                            type: object
                            x-kubernetes-map-type: atomic
                            required: [possible]
                            properties:
                              possible:
                                description: Whether the step can be taken back.
                                type: boolean
                              reason:
                                description: Why not, when it cannot.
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
                            description: For people.
                            type: string
                            maxLength: 1024
                    verification:
                      description: How success is measured.
                      type: object
                      x-kubernetes-map-type: atomic
                      properties:
                        windowSeconds:
                          description: For how long success is measured, in seconds.
                          type: integer
                          minimum: 5
                          maximum: 7200
                        settleSeconds:
                          description: Not judged during this time after the write, unless it fails for good; in seconds.
                          type: integer
                          minimum: 0
                          maximum: 3600
                        pollSeconds:
                          description: How often it is measured, in seconds.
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
                          description: Queries that must hold as well. No sample is Inconclusive, never Pass.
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
                      description: 'True for a GitOps-owned target: the plan is shown to people and never executed.'
                      type: boolean
                    proposalReason:
                      description: Why it is a proposal only.
                      type: string
                      maxLength: 1024
                    approvalReason:
                      description: >-
                        Why the plan needs approval even in mode Auto. Absent if the policy's mode alone decides.
                      type: string
                      maxLength: 1024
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
                                enum: [Reader, VolumeUser, ScaleTarget, Backend, Client, Owner, Caller]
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
                    summary:
                      description: For people; not part of the digest.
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
                claimedBy:
                  description: User whose claim the coordinator has acknowledged.
                  type: string
                  maxLength: 256
                consensus:
                  description: The current round of votes, and the ones before.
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
                      description: Everybody who can vote in this round; fixed while it is open.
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
                            description: Its role.
                            type: string
                            maxLength: 256
                          keyIds:
                            description: Its keys that count in this round.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          quarantined:
                            description: A quarantined member counts in n, and its vote does not count.
                            type: boolean
                    faults:
                      description: 'f: how many Byzantine members are tolerated.'
                      type: integer
                    quorum:
                      description: Equal votes that decide.
                      type: integer
                    openedAt:
                      description: When the round was opened.
                      type: string
                      format: date-time
                    deadline:
                      description: When it expires.
                      type: string
                      format: date-time
                    decision:
                      description: How the round stands.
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
                            description: Its role.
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
                            description: For people.
                            type: string
                            maxLength: 1024
                          at:
                            description: When it was signed.
                            type: string
                            format: date-time
                          envelope:
                            description: 'DSSE envelope as JSON text: the proof.'
                            type: string
                            maxLength: 65536
                    certificate:
                      description: The proof of the quorum; kubectl incident verify checks it offline.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [envelopes, expiresAt, faults, incidentUid, issuedAt, members, planDigest, quorum, round]
                      properties:
                        incidentUid:
                          description: UID of the Incident.
                          type: string
                          maxLength: 256
                        round:
                          description: The round.
                          type: integer
                          minimum: 1
                          maximum: 16
                        planDigest:
                          description: Digest of the plan that was approved.
                          type: string
                          maxLength: 256
                        members:
                          description: Everybody who could vote in the round.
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
                                description: Its role.
                                type: string
                                maxLength: 256
                              keyIds:
                                description: Its keys that count in this round.
                                type: array
                                maxItems: 4
                                x-kubernetes-list-type: atomic
                                items: {type: string, maxLength: 256}
                              quarantined:
                                description: A quarantined member counts in n, and its vote does not count.
                                type: boolean
                        faults:
                          description: 'f: how many Byzantine members are tolerated.'
                          type: integer
                        quorum:
                          description: Votes that were needed.
                          type: integer
                        issuedAt:
                          description: When it was drawn up.
                          type: string
                          format: date-time
                        expiresAt:
                          description: 'Not valid from then on: the earliest end of its votes.'
                          type: string
                          format: date-time
                        envelopes:
                          description: 'The approving votes: DSSE envelopes as JSON text.'
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 65536}
                    history:
                      description: The rounds before.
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
                            description: The round.
                            type: integer
                          planDigest:
                            description: Digest of the plan that was voted on.
                            type: string
                            maxLength: 256
                          runbook:
                            description: Name of its Runbook.
                            type: string
                            maxLength: 256
                          decision:
                            description: How it ended.
                            type: string
                            enum: [Open, Certified, Rejected, Expired, Stale, Outdated]
                          approvals:
                            description: Votes for it.
                            type: integer
                          rejections:
                            description: Votes against it.
                            type: integer
                          message:
                            description: For people.
                            type: string
                            maxLength: 1024
                approval:
                  description: What is awaited from a person, or what was decided.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    required:
                      description: A person must approve.
                      type: boolean
                    planDigest:
                      description: The plan to decide about.
                      type: string
                      maxLength: 256
                    expiresAt:
                      description: Without a decision until then, nothing is done.
                      type: string
                      format: date-time
                    decidedBy:
                      description: Who decided.
                      type: string
                      maxLength: 256
                execution:
                  description: What was written to the cluster. Written by the executor only.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    attempts:
                      description: >-
                        Every certified plan that was taken up, also those that were refused or changed nothing.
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
                            description: Round that certified it.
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
                            description: When its intent was recorded.
                            type: string
                            format: date-time
                          finishedAt:
                            description: When it ended.
                            type: string
                            format: date-time
                          outcome:
                            description: What became of it.
                            type: string
                            enum: [Intended, Applied, NoOp, Refused, Failed, Undoing, Undone, UndoFailed]
                          reason:
                            description: CamelCase reason.
                            type: string
                            maxLength: 256
                          message:
                            description: For people.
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
                                  description: Entry of the catalogue.
                                  type: string
                                  enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod,
                                    CordonNode, UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod,
                                    SetEnv, ExpandVolume, DeleteJob, RunJob, LimitTraffic, RevertChange, GitOpsProposal, Escalate]
                                target:
                                  description: The object that is written to.
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  required: [apiVersion, kind, name]
                                  properties:
                                    apiVersion:
                                      description: For example apps/v1.
                                      type: string
                                      maxLength: 256
                                    kind:
                                      description: For example Deployment.
                                      type: string
                                      maxLength: 256
                                    namespace:
                                      description: >-
                                        Namespace of the object; left out for a cluster-level object such as a Node.
                                      type: string
                                      maxLength: 256
                                    name:
                                      description: Name of the object.
                                      type: string
                                      maxLength: 256
                                    uid:
                                      description: >-
                                        Pins one incarnation: an object of the same name with another UID is another object.
                                      type: string
                                      maxLength: 256
                                    generation:
                                      description: metadata.generation at the time of writing.
                                      type: integer
                                      format: int64
                                verb:
                                  description: What is asked of the API server.
                                  type: string
                                  enum: [Patch, Create, Delete, Evict, None]
                                subresource:
                                  description: For example resize.
                                  type: string
                                  maxLength: 256
                                operations:
                                  description: JSON Patch that is carried out.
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
                                  description: Values of the changed fields before.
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
                                  description: JSON Patch that takes it back.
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
                                  description: Whether it can be taken back.
                                  type: boolean
                                outcome:
                                  description: 'Intended: recorded before the write, outcome not yet known.'
                                  type: string
                                  enum: [Intended, Applied, NoOp, Refused, Failed, Undoing, Undone, UndoFailed]
                                reason:
                                  description: CamelCase reason.
                                  type: string
                                  maxLength: 256
                                message:
                                  description: For people.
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
                                  description: >-
                                    metadata.generation right after the write: tells our own change from a later one.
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
                          fingerprints:
                            description: >-
                              Alert fingerprints at the time: the loop detector's key together with the runbook.
                            type: array
                            maxItems: 50
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                    guards:
                      description: >-
                        What the guards found at the last check. One that said yes and nothing else is left out.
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
                            description: What it said.
                            type: boolean
                          reason:
                            description: CamelCase reason.
                            type: string
                            maxLength: 256
                          message:
                            description: What was found and what to do.
                            type: string
                            maxLength: 1024
                    waitingUntil:
                      description: A guard that passes with time (cooldown, budget, freeze window) refuses until then.
                      type: string
                      format: date-time
                verification:
                  description: The measurement of the last attempt.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    attemptId:
                      description: The attempt that is measured.
                      type: string
                      maxLength: 256
                    startedAt:
                      description: When the measurement began.
                      type: string
                      format: date-time
                    deadline:
                      description: End of the window.
                      type: string
                      format: date-time
                    wellSince:
                      description: >-
                        When the workload became healthy after the change; left out where that did not last for 90 seconds.
                      type: string
                      format: date-time
                    result:
                      description: The verdict; left out while it is open.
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
                            description: Missing data is Inconclusive, never Pass.
                            type: string
                            enum: [Pass, Fail, Inconclusive]
                          message:
                            description: What was found.
                            type: string
                            maxLength: 1024
                          reason:
                            description: CamelCase reason, if the check has one.
                            type: string
                            maxLength: 256
                    message:
                      description: For people.
                      type: string
                      maxLength: 1024
                    undoChecked:
                      description: Whether the undo was seen to have restored the pre-image.
                      type: string
                      enum: [Pass, Fail, Inconclusive]
                timeline:
                  description: The story, in order.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    required: [actor, at, reason]
                    properties:
                      at:
                        description: When.
                        type: string
                        format: date-time
                      actor:
                        description: 'Who: coordinator, executor, an agent or a person.'
                        type: string
                        maxLength: 256
                      reason:
                        description: CamelCase reason.
                        type: string
                        maxLength: 256
                      message:
                        description: What happened.
                        type: string
                        maxLength: 1024
                      serial:
                        description: >-
                          Counts all entries of the Incident from 1. With its UID it names one for good; a full list drops
                          some.
                        type: integer
                        minimum: 1
                      previousDigest:
                        description: SHA-256 of the entry before, as canonical JSON.
                        type: string
                        maxLength: 256
                      phase:
                        description: The phase that it led to, on the last entry of a write that sets one.
                        type: string
                        enum: [Pending, Diagnosing, Planning, Voting, AwaitingApproval, Executing, Verifying, RollingBack,
                          Resolved, Escalated, Closed]
                      outcome:
                        description: How the Incident ended with it.
                        type: string
                        enum: [Remediated, Prevented, SelfHealed, Recommended, Rejected, RolledBack, Inconclusive, Expired,
                          Escalated]
                impact:
                  description: What it cost. What is not known is left out, and no number is made up.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [since, until]
                  properties:
                    since:
                      description: >-
                        When users began to feel it, as far as that was measured; else when the first alert began to fire.
                      type: string
                      format: date-time
                    until:
                      description: When that ended, or when it was looked at last.
                      type: string
                      format: date-time
                    endUnconfirmed:
                      description: >-
                        True if the alerts do not show when the outage ended: they resolved during a scrape gap, or the target
                        was not seen to recover.
                      type: boolean
                    minutes:
                      description: For how long it was felt.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The figure.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: It is no less than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: It is no more than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'What is counted: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: How it was worked out, with the numbers.
                          type: string
                          maxLength: 1024
                        source:
                          description: What it rests on.
                          type: string
                          maxLength: 256
                    failed:
                      description: Which share of the requests of that time failed.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The figure.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: It is no less than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: It is no more than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'What is counted: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: How it was worked out, with the numbers.
                          type: string
                          maxLength: 1024
                        source:
                          description: What it rests on.
                          type: string
                          maxLength: 256
                    users:
                      description: How many people were hit.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The figure.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: It is no less than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: It is no more than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'What is counted: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: How it was worked out, with the numbers.
                          type: string
                          maxLength: 1024
                        source:
                          description: What it rests on.
                          type: string
                          maxLength: 256
                    money:
                      description: What it cost.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The figure.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: It is no less than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: It is no more than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'What is counted: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: How it was worked out, with the numbers.
                          type: string
                          maxLength: 1024
                        source:
                          description: What it rests on.
                          type: string
                          maxLength: 256
                    errorBudget:
                      description: How much of the error budget it used up.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [formula, high, low, source, unit, value]
                      properties:
                        value:
                          description: The figure.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        low:
                          description: It is no less than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        high:
                          description: It is no more than this.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        unit:
                          description: 'What is counted: min, users, % of the error budget, or a currency.'
                          type: string
                          maxLength: 256
                        formula:
                          description: How it was worked out, with the numbers.
                          type: string
                          maxLength: 1024
                        source:
                          description: What it rests on.
                          type: string
                          maxLength: 256
                    profile:
                      description: Name of the ServiceProfile that says what a minute costs.
                      type: string
                      maxLength: 256
                    byHand:
                      description: What that profile says of people who mend it on their own.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [basis, minutes]
                      properties:
                        minutes:
                          description: From the first alert until all is well; half of the incidents took longer.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                        basis:
                          description: >-
                            Whose incidents these were, of what time, and where that is written. It stands beside what follows
                            from it.
                          type: string
                          minLength: 1
                          maxLength: 256
                    unknown:
                      description: What could not be worked out, and why.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 1024}
                explanation:
                  description: >-
                    What language models make of the evidence, after the end. Nothing is decided or done by it.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [at, cost, inputTokens, milliseconds, model, outputTokens, prompt]
                  properties:
                    claims:
                      description: >-
                        At most two sentences about a cause that the rules do not know; none where nothing was said that cites
                        evidence.
                      type: array
                      maxItems: 2
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [evidence, text]
                        properties:
                          text:
                            description: As the model words it.
                            type: string
                            maxLength: 1024
                          evidence:
                            description: What it rests on. That it exists is certain, not that it shows what is claimed.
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
                                  description: >-
                                    Field path inside of the object, the event's reason, or which line of the log.
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: >-
                                    What stood there: the field's value, the number with its unit, the log line.
                                  type: string
                                  maxLength: 1024
                                resourceVersion:
                                  description: resourceVersion at which the object was read.
                                  type: string
                                  maxLength: 256
                    dropped:
                      description: Sentences that were left out; answers has the reasons.
                      type: integer
                      minimum: 0
                    hypotheses:
                      description: Causes that a model supposes where the rules know none.
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [cause, confidence, evidence, model, text]
                        properties:
                          text:
                            description: As the model words it.
                            type: string
                            maxLength: 1024
                          evidence:
                            description: What it rests on. That it exists is certain, not that it shows what is claimed.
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
                                  description: >-
                                    Field path inside of the object, the event's reason, or which line of the log.
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: >-
                                    What stood there: the field's value, the number with its unit, the log line.
                                  type: string
                                  maxLength: 1024
                                resourceVersion:
                                  description: resourceVersion at which the object was read.
                                  type: string
                                  maxLength: 256
                          cause:
                            description: One of those that the rules know.
                            type: string
                            enum: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating,
                              UnschedulableResources, UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, VolumeClaimPending,
                              NodeCordoned, ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable, ConfigMissing,
                              VolumeMountFailed, PodSandboxFailed, BadCommand, CrashAfterRollout, CrashLoop, ConfigurationChanged,
                              RolloutStuck, WorkInProgress, MemoryLimitTooLow, MemoryLeak, ProbeMisconfigured, AppNotAnswering,
                              ApplicationError, PortConflict, VolumePermissionDenied, VolumeFull, ResourceLimitReached, RBACForbidden,
                              ScaledToZero, ReplicasChanged, RemovedByController, TargetGone, ServiceSelectsNothing, ServiceWrongPort,
                              ServiceProtocolMismatch, DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure, TLSCertificateInvalid,
                              NetworkPolicyBlocks, DependencyDown, FaultInjected, DatabaseConnectionsExhausted, DatabaseCredentialsInvalid,
                              DatabaseReadOnly, DatabaseLockContention, ReplicationLag, CacheMemoryExhausted, MessageQueueBacklog,
                              CPUThrottled, CPUSaturated, DiskSaturated, NetworkLatency, PacketLoss, TrafficSurge, DependencySlow,
                              HPAAtMaximum, HPACannotScale, JobFailed, CronJobFailing, DisruptionBlocked, NodeNotReady, NodePressure,
                              NodeFaulty, KubeletDown, ContainerRuntimeDown, KubeProxyDown, NetworkPluginDown, NodeClockSkewed,
                              SchedulerDown, ControlPlaneDown, CustomResourceFailed, ReconciliationPaused, Unknown]
                          confidence:
                            description: >-
                              0-40: on so little nothing is done. Only what the rules find themselves counts for more.
                            type: integer
                            minimum: 0
                            maximum: 40
                          model:
                            description: Who supposes it.
                            type: string
                            maxLength: 256
                    guess:
                      description: What an Incident may be about that names no target. Its own target stays as it is.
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
                              description: For example apps/v1.
                              type: string
                              maxLength: 256
                            kind:
                              description: For example Deployment.
                              type: string
                              maxLength: 256
                            namespace:
                              description: Namespace of the object; left out for a cluster-level object such as a Node.
                              type: string
                              maxLength: 256
                            name:
                              description: Name of the object.
                              type: string
                              maxLength: 256
                            uid:
                              description: >-
                                Pins one incarnation: an object of the same name with another UID is another object.
                              type: string
                              maxLength: 256
                            generation:
                              description: metadata.generation at the time of writing.
                              type: integer
                              format: int64
                        finding:
                          description: What the rules find wrong with it. Where that is nothing, the guess is dropped.
                          type: string
                          maxLength: 1024
                    summary:
                      description: Draft of a post-incident text.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [evidence, part, text]
                        properties:
                          text:
                            description: As the model words it.
                            type: string
                            maxLength: 1024
                          evidence:
                            description: What it rests on. That it exists is certain, not that it shows what is claimed.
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
                                  description: >-
                                    Field path inside of the object, the event's reason, or which line of the log.
                                  type: string
                                  maxLength: 1024
                                value:
                                  description: >-
                                    What stood there: the field's value, the number with its unit, the log line.
                                  type: string
                                  maxLength: 1024
                                resourceVersion:
                                  description: resourceVersion at which the object was read.
                                  type: string
                                  maxLength: 256
                          part:
                            description: Where in the text it belongs.
                            type: string
                            enum: [Summary, Cause, Response, Prevention]
                    translation:
                      description: >-
                        The news of the Incident in another language; names, commands and numbers are the same.
                      type: object
                      x-kubernetes-map-type: atomic
                      required: [language, sentences]
                      properties:
                        language:
                          description: Language tag, for example de.
                          type: string
                          maxLength: 256
                        sentences:
                          description: As the model words them.
                          type: array
                          maxItems: 4
                          x-kubernetes-list-type: atomic
                          items: {type: string, maxLength: 1024}
                    likenesses:
                      description: By which past texts are ordered that have words in common with the Incident.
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
                            description: What memory knows it by.
                            type: string
                            maxLength: 256
                          percent:
                            description: '100: they mean the same.'
                            type: integer
                            minimum: 0
                            maximum: 100
                    answers:
                      description: Every answer, on record.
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
                            description: 'What was asked: name and version of the prompt.'
                            type: string
                            maxLength: 256
                          model:
                            description: Who answered, as its product calls it.
                            type: string
                            maxLength: 256
                          name:
                            description: The same by its name in the settings; empty in older records.
                            type: string
                            maxLength: 256
                          inputTokens:
                            description: Tokens that it read.
                            type: integer
                            minimum: 0
                          outputTokens:
                            description: Tokens that it wrote.
                            type: integer
                            minimum: 0
                          cost:
                            description: US dollars.
                            type: string
                            maxLength: 256
                          milliseconds:
                            description: How long it took.
                            type: integer
                            minimum: 0
                          at:
                            description: When it answered.
                            type: string
                            format: date-time
                          evidence:
                            description: SHA-256 of the evidence that it was sent.
                            type: string
                            maxLength: 256
                          context:
                            description: >-
                              What it was told beside the Incident: the team's language, and the workloads to choose from.
                            type: array
                            maxItems: 41
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          said:
                            description: 'What it answered, without secrets: enough to play it back.'
                            type: string
                            maxLength: 8192
                          sources:
                            description: Documents that the product names for it.
                            type: array
                            maxItems: 5
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 256}
                          used:
                            description: How much of it was used.
                            type: integer
                            minimum: 0
                          dropped:
                            description: What was not, each with the reason before it.
                            type: array
                            maxItems: 8
                            x-kubernetes-list-type: atomic
                            items: {type: string, maxLength: 1024}
                    unanswered:
                      description: Every question without an answer of use, on record.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-map-type: atomic
                        required: [at, cost, model, prompt, result, why]
                        properties:
                          prompt:
                            description: 'What was asked: name and version of the prompt.'
                            type: string
                            maxLength: 256
                          model:
                            description: >-
                              Who was asked, by its name in the settings; none: nobody, since the guardrail held the evidence
                              back.
                            type: string
                            maxLength: 256
                          result:
                            description: Failed, Misshapen, Blocked or NotPaid, as in the metrics.
                            type: string
                            maxLength: 256
                          why:
                            description: What the last one came to.
                            type: string
                            maxLength: 1024
                          times:
                            description: How often it was tried.
                            type: integer
                            minimum: 0
                          cost:
                            description: US dollars for all of them.
                            type: string
                            maxLength: 256
                          at:
                            description: When the last one was over.
                            type: string
                            format: date-time
                    model:
                      description: >-
                        Name of the model that answered first; answers has each. Where nobody did, who was asked first.
                      type: string
                      maxLength: 256
                    prompt:
                      description: 'What it was asked: name and version of the prompt.'
                      type: string
                      maxLength: 256
                    inputTokens:
                      description: Tokens that it read.
                      type: integer
                      minimum: 0
                    outputTokens:
                      description: Tokens that it wrote.
                      type: integer
                      minimum: 0
                    cost:
                      description: US dollars for all questions, answered or not.
                      type: string
                      maxLength: 256
                    milliseconds:
                      description: How long the first answer took.
                      type: integer
                      minimum: 0
                    at:
                      description: When it was given.
                      type: string
                      format: date-time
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
                delivered:
                  description: >-
                    By destination of messages, up to which serial number of the timeline it has what it was to get.
                  type: object
                  maxProperties: 16
                  additionalProperties: {type: integer}
                told:
                  description: By destination of messages, when it took one last, and where it goes on with the story.
                  type: object
                  maxProperties: 16
                  additionalProperties:
                    type: object
                    x-kubernetes-map-type: atomic
                    properties:
                      at:
                        description: When it took a message last.
                        type: string
                        format: date-time
                      thread:
                        description: Where it goes on with the story, as it answered.
                        type: string
                        maxLength: 256
                      missed:
                        description: >-
                          Serial number of the timeline's entry that it could not be told of; left out where it has everything.
                        type: integer
                      reported:
                        description: When it got the report, or refused it.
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
                  description: By sink of audit events, how much it has.
                  type: object
                  maxProperties: 4
                  additionalProperties:
                    type: object
                    x-kubernetes-map-type: atomic
                    properties:
                      number:
                        description: Number of the last event that it took.
                        type: integer
                        minimum: 0
                      digest:
                        description: Digest of that event; the next one names it.
                        type: string
                        maxLength: 256
                      serial:
                        description: Serial number of the timeline's last entry that it has.
                        type: integer
                        minimum: 0
                      state:
                        description: Digest of the whole Incident as it took it after the end; empty before.
                        type: string
                        maxLength: 256
                      at:
                        description: When it took that.
                        type: string
                        format: date-time
