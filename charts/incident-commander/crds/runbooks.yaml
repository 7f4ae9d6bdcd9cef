# Made by `make generate` from incident_commander.api.runbook and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: runbooks.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Cluster
  names:
    kind: Runbook
    listKind: RunbookList
    plural: runbooks
    singular: runbook
    shortNames: [rb]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Causes
          type: string
          jsonPath: .spec.match.causes
          description: Causes that the Runbook addresses.
        - name: Action
          type: string
          jsonPath: .spec.steps[0].action
          description: The first step.
        - name: Priority
          type: integer
          jsonPath: .spec.priority
          description: Higher is tried first.
        - name: Accepted
          type: string
          jsonPath: .status.conditions[?(@.type=="Accepted")].status
          description: Whether the Runbook is usable.
        - name: Problem
          type: string
          jsonPath: .status.conditions[?(@.status=="False")].message
          description: Why the Runbook is unusable.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Confidence
          type: integer
          jsonPath: .spec.match.minConfidence
          priority: 1
          description: Minimum confidence.
      schema:
        openAPIV3Schema:
          description: Maps diagnosed causes to remediation steps. Teams can copy and adapt the built-in Runbooks.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always Runbook.
              type: string
            metadata: {type: object}
            spec:
              description: Matching rules, remediation steps and verification settings.
              type: object
              required: [match, steps]
              properties:
                description:
                  description: Human-readable description of when the Runbook helps and what it risks.
                  type: string
                  maxLength: 8192
                match:
                  description: Selects the causes or the symptom that the Runbook applies to. Empty lists match all.
                  type: object
                  x-kubernetes-validations:
                    - rule: >-
                        (has(self.promql) && size(self.promql) > 0) ? (has(self.alerts) && size(self.alerts) > 0) : (has(self.causes)
                        && size(self.causes) > 0)
                      message: list at least one cause, or set both alerts and promql
                  properties:
                    causes:
                      description: Causes that the Runbook addresses. Omit them to act on alerts and promql alone.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items:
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
                    kinds:
                      description: Kinds of the target.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 256}
                    alerts:
                      description: Names of alerts.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 256}
                    promql:
                      description: >-
                        Preconditions that measure the symptom in the Incident's namespace. All must hold before the fix,
                        and none after it. A label matcher may refer to ${alert.labels.NAME}.
                      type: array
                      maxItems: 4
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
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
                    minConfidence:
                      description: Minimum confidence of the hypothesis, in percent. Applies only with causes.
                      type: integer
                      minimum: 0
                      maximum: 100
                      default: 60
                    targets:
                      description: Targets of the Incident, as Kind/namespace/name.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 1024}
                defaultTarget:
                  description: >-
                    Kind/name of the target in the Incident's namespace if the alert identifies none, as with a standalone
                    exporter. Only for a Runbook without causes.
                  type: string
                  maxLength: 265
                  pattern: ^(Deployment|StatefulSet|DaemonSet|Service)/[a-z0-9][a-z0-9.-]*$
                priority:
                  description: Higher is tried first among runbooks that match the same hypothesis.
                  type: integer
                  minimum: 0
                  maximum: 1000
                  default: 100
                preconditions:
                  description: Conditions that must be met for the Runbook to be considered.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    enum: [PreviousRevisionExists, PreviousRevisionWasHealthy, EarlierRevisionServed, RecentRollout, LatestRevisionNeverReady,
                      OtherReplicasHealthy, OwnedByController, OwnPoolEmpty, ConfigReadAtStart, ConfigChangedSinceStart, ConfigInSameRelease,
                      FilesGoWithPod, OnlyScratchFiles, PodOfOldRevision, MissedByCallers, LimitOfProcess, RerunAllowed]
                steps:
                  description: Steps to execute, in order. Escalate may only be the last step.
                  type: array
                  minItems: 1
                  maxItems: 4
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  x-kubernetes-validations:
                    - rule: >-
                        !self.exists(s, s.action == 'Escalate') || (self.filter(s, s.action == 'Escalate').size() == 1 &&
                        self[self.size() - 1].action == 'Escalate')
                      message: Escalate may appear only once, as the last step
                  items:
                    type: object
                    required: [action, name]
                    properties:
                      name:
                        description: Name of the step, unique in the runbook.
                        type: string
                        maxLength: 256
                      action:
                        description: Name of the action.
                        type: string
                        enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod, CordonNode,
                          UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv, ExpandVolume,
                          DeleteJob, RunJob, LimitTraffic, RevertChange, AbortRollout, SetField, PatchObject, GitOpsProposal,
                          Escalate, RevertAsApprover, RollbackHelmRelease]
                      parameters:
                        description: >-
                          Parameters of the action. Values may refer to ${facts.container}, ${target.name} or ${alert.labels.NAME}.
                        type: object
                        maxProperties: 16
                        additionalProperties: {type: string, maxLength: 256}
                      actOn:
                        description: >-
                          The object to act on: the Incident's Target, the Object in the hypothesis, the affected Pod, the
                          recently changed ConfigMap, or the Deployment that blocks a drain. Change repeats the step for each
                          object of a HarmfulChange that the action reverts, which may be none.
                        type: string
                        enum: [Target, Object, Pod, ConfigMap, Deployment, Change]
                        default: Target
                      resource:
                        description: >-
                          The object that SetField or a standing Runbook changes, in the Incident's namespace. It replaces
                          actOn.
                        type: object
                        required: [apiVersion, kind, name]
                        properties:
                          apiVersion:
                            description: API version of the resource, for example postgresql.cnpg.io/v1.
                            type: string
                            maxLength: 256
                          kind:
                            description: Kind of the resource, for example Cluster.
                            type: string
                            maxLength: 256
                          name:
                            description: Name of the resource. It may contain the same references as a parameter.
                            type: string
                            maxLength: 256
                      patch:
                        description: >-
                          The literal YAML or JSON patch of a PatchObject step. The parameter type is strategic, merge, json
                          or text.
                        type: string
                        maxLength: 32768
                verification:
                  description: How the fix is verified.
                  type: object
                  default: {}
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.settleSeconds) || !has(self.windowSeconds) || self.settleSeconds < self.windowSeconds
                      message: settleSeconds must be smaller than windowSeconds, or nothing would be measured
                    - rule: '!has(self.pollSeconds) || !has(self.windowSeconds) || self.pollSeconds <= self.windowSeconds'
                      message: pollSeconds must not be greater than windowSeconds, or nothing would be measured
                  properties:
                    windowSeconds:
                      description: Length of the verification window in seconds.
                      type: integer
                      minimum: 5
                      maximum: 7200
                      default: 300
                    settleSeconds:
                      description: >-
                        Grace period after the write, in seconds. Verification reaches no verdict during this time.
                      type: integer
                      minimum: 0
                      maximum: 3600
                      default: 30
                    pollSeconds:
                      description: Interval between checks in seconds.
                      type: integer
                      minimum: 1
                      maximum: 600
                      default: 15
                    workloadHealthy:
                      description: The workload must be healthy.
                      type: boolean
                      default: true
                    alertResolved:
                      description: The alert must have stopped firing.
                      type: boolean
                      default: true
                    promql:
                      description: Additional PromQL checks that must pass. An empty result is Inconclusive, never Pass.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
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
                runbookUrl:
                  description: Link to the team's written runbook.
                  type: string
                  maxLength: 1024
            status:
              description: The result of validating the Runbook.
              type: object
              properties:
                conditions:
                  description: 'Accepted: whether the Runbook can be used, and otherwise why not.'
                  type: array
                  maxItems: 4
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
