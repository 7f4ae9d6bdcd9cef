# Made by `make generate` from incident_commander.api.policy and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: remediationpolicies.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Cluster
  names:
    kind: RemediationPolicy
    listKind: RemediationPolicyList
    plural: remediationpolicies
    singular: remediationpolicy
    shortNames: [rpol]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Mode
          type: string
          jsonPath: .spec.mode
          description: Observe, Approve or Auto.
        - name: Accepted
          type: string
          jsonPath: .status.conditions[?(@.type=="Accepted")].status
          description: Whether the policy is valid.
        - name: Effective
          type: string
          jsonPath: .status.conditions[?(@.type=="Effective")].reason
          description: Whether the policy can allow any action and, if not, why.
        - name: Namespaces
          type: string
          jsonPath: .spec.match.namespaces
          description: Matched namespaces; empty matches all.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Actions
          type: string
          jsonPath: .spec.actions
          priority: 1
          description: Allowed actions.
        - name: Roles
          type: string
          jsonPath: .spec.consensus.requiredRoles
          priority: 1
          description: Agent roles that must approve.
        - name: Attempts
          type: integer
          jsonPath: .spec.limits.maxAttempts
          priority: 1
          description: Attempts per Incident.
        - name: GitOps
          type: string
          jsonPath: .spec.gitOps
          priority: 1
          description: Handling of GitOps-managed targets.
      schema:
        openAPIV3Schema:
          description: Controls which remediation actions are allowed, where, how often and with whose approval.
          type: object
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always RemediationPolicy.
              type: string
            metadata: {type: object}
            spec:
              description: Allowed actions, scope, limits and approval requirements.
              type: object
              default: {}
              x-kubernetes-validations:
                - rule: '!has(self.mode) || self.mode == ''Observe'' || !has(self.actions) || size(self.actions) > 0'
                  message: >-
                    an empty spec.actions allows no fix: leave it out for the mode's default actions, list the actions that
                    this policy allows, or use mode Observe
              properties:
                mode:
                  description: >-
                    Observe only recommends plans; Approve requires a user's approval for each plan; Auto executes them.
                  type: string
                  enum: [Observe, Approve, Auto]
                  default: Observe
                match:
                  description: Selects the Incidents that the policy applies to. Empty matches all.
                  type: object
                  default: {}
                  properties:
                    namespaces:
                      description: >-
                        Shell globs for the target's namespace. The empty string matches cluster-scoped objects.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 256}
                    selector:
                      description: Labels of the target.
                      type: object
                      default: {}
                      properties:
                        matchLabels:
                          description: Every pair must be present.
                          type: object
                          maxProperties: 16
                          additionalProperties: {type: string, maxLength: 256}
                    severities:
                      description: Severities of the Incident.
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        enum: [Critical, Warning, Info]
                    kinds:
                      description: Kinds of the target.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 256}
                actions:
                  description: >-
                    Allowed actions. The default is those that change a workload or its configuration, but no node, volume,
                    traffic or schedule. Under mode Auto, it also omits RunJob and DeleteJob.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod, CordonNode,
                      UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv, ExpandVolume, DeleteJob,
                      RunJob, LimitTraffic, RevertChange, AbortRollout, SetField, PatchObject, GitOpsProposal, Escalate, RevertAsApprover,
                      RollbackHelmRelease]
                autoProposers:
                  description: >-
                    Users whose low-risk FixProposals mode Auto runs without approval, such as system:serviceaccount:shop:ci.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 256}
                autoRunbooks:
                  description: >-
                    Runbooks whose custom fixes mode Auto runs without approval, each as NAME@DIGEST from its approval request.
                    Editing the Runbook changes the digest.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 286
                    pattern: ^[a-z0-9.-]+@[0-9a-f]{32}$
                prevention:
                  description: >-
                    Mode for plans that act on a forecast, before anything has failed. The stricter of this and mode applies.
                  type: string
                  enum: [Observe, Approve, Auto]
                  default: Approve
                minConfidence:
                  description: >-
                    Minimum diagnosis confidence for any action, in percent. The built-in thresholds always apply as well.
                  type: integer
                  minimum: 0
                  maximum: 100
                limits:
                  description: Limits on remediation.
                  type: object
                  default: {}
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.maxMemory) || (isQuantity(self.maxMemory) && quantity(self.maxMemory).isGreaterThan(quantity('0')))
                      message: maxMemory must be a positive Kubernetes quantity, for example 4Gi
                    - rule: >-
                        !has(self.maxCPU) || (isQuantity(self.maxCPU) && quantity(self.maxCPU).isGreaterThan(quantity('0')))
                      message: maxCPU must be a positive Kubernetes quantity, for example 4 or 500m
                    - rule: >-
                        !has(self.maxVolume) || (isQuantity(self.maxVolume) && quantity(self.maxVolume).isGreaterThan(quantity('0')))
                      message: maxVolume must be a positive Kubernetes quantity, for example 100Gi
                  properties:
                    maxAttempts:
                      description: >-
                        Maximum attempts per Incident, with any outcome, plus the last day's failed ones on the same revision.
                      type: integer
                      minimum: 1
                      maximum: 5
                      default: 2
                    cooldownSeconds:
                      description: Minimum time between actions on the same target, in seconds.
                      type: integer
                      minimum: 0
                      maximum: 86400
                      default: 300
                    maxConcurrent:
                      description: Maximum concurrent actions in the cluster, excluding those under verification.
                      type: integer
                      minimum: 1
                      maximum: 100
                      default: 3
                    maxPerHour:
                      description: Maximum actions per hour in the cluster.
                      type: integer
                      minimum: 1
                      maximum: 1000
                      default: 20
                    maxPerNamespacePerHour:
                      description: Maximum actions per hour in one namespace. Defaults to half of maxPerHour, rounded up.
                      type: integer
                      minimum: 1
                      maximum: 1000
                    minHealthyPercent:
                      description: >-
                        Minimum percentage of the target's pods that must stay ready during a restart or deletion.
                      type: integer
                      minimum: 0
                      maximum: 100
                      default: 51
                    maxReplicas:
                      description: Maximum replica count that a workload may be scaled to.
                      type: integer
                      minimum: 1
                      maximum: 10000
                      default: 20
                    maxMemory:
                      description: No container's memory limit is raised beyond this quantity.
                      type: string
                      maxLength: 256
                      default: 4Gi
                    maxCPU:
                      description: No container's CPU limit is raised beyond this quantity.
                      type: string
                      maxLength: 256
                      default: '4'
                    maxVolume:
                      description: >-
                        Maximum size that a volume may be expanded to. If unset, expansion is disabled, because it cannot
                        be undone.
                      type: string
                      maxLength: 256
                    deleteEmptyDirData:
                      description: Removed; see CHANGELOG.md.
                      x-kubernetes-preserve-unknown-fields: true
                freezeWindows:
                  description: Periods during which no plans are executed.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    x-kubernetes-validations:
                      - rule: (has(self.schedule) || has(self.durationMinutes)) != (has(self.from) || has(self.until))
                        message: >-
                          a freeze window has either schedule and durationMinutes (recurring), or from and until (once): write
                          one of the two forms
                      - rule: has(self.schedule) == has(self.durationMinutes)
                        message: a recurring freeze window needs both schedule and durationMinutes
                      - rule: has(self.from) == has(self.until)
                        message: a freeze window of one time span needs both from and until
                      - rule: '!has(self.from) || !has(self.until) || self.from < self.until'
                        message: until must be later than from
                      - rule: >-
                          !has(self.schedule) || self.schedule.matches('^[0-9A-Za-z*?,/#-]+( +[0-9A-Za-z*?,/#-]+){4}$')
                        message: >-
                          schedule must be five-field cron (minute hour day-of-month month day-of-week), for example 0 22
                          * * 5
                    required: [name]
                    properties:
                      name:
                        description: Name of the window, unique in its list.
                        type: string
                        maxLength: 256
                      schedule:
                        description: Start of a recurring window, as a five-field cron expression.
                        type: string
                        maxLength: 256
                      durationMinutes:
                        description: Duration of a recurring window in minutes.
                        type: integer
                        minimum: 1
                        maximum: 10080
                      timezone:
                        description: IANA name of the time zone of schedule.
                        type: string
                        maxLength: 256
                        default: UTC
                      from:
                        description: Start of a one-off window (RFC 3339).
                        type: string
                        format: date-time
                        maxLength: 256
                      until:
                        description: End of a one-off window (RFC 3339).
                        type: string
                        format: date-time
                        maxLength: 256
                verification:
                  description: >-
                    Overrides for the Runbook's verification settings. Omitted fields keep the Runbook's values.
                  type: object
                  default: {}
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.windowSeconds) || !has(self.settleSeconds) || self.settleSeconds < self.windowSeconds
                      message: settleSeconds must be smaller than windowSeconds, or nothing would be measured
                  properties:
                    windowSeconds:
                      description: Length of the verification window in seconds.
                      type: integer
                      minimum: 5
                      maximum: 7200
                    settleSeconds:
                      description: Grace period after the write, in seconds.
                      type: integer
                      minimum: 0
                      maximum: 3600
                    pollSeconds:
                      description: Interval between checks in seconds.
                      type: integer
                      minimum: 1
                      maximum: 600
                    promql:
                      description: PromQL checks that must pass in addition to the Runbook's.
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
                approval:
                  description: Settings for approval requests.
                  type: object
                  default: {}
                  properties:
                    expiresAfterSeconds:
                      description: Seconds until an approval request expires. An expired plan is not executed.
                      type: integer
                      minimum: 30
                      maximum: 86400
                      default: 900
                    forMeasuredHarm:
                      description: Removed; see CHANGELOG.md.
                      x-kubernetes-preserve-unknown-fields: true
                consensus:
                  description: Voting requirements, which may only be stricter than the defaults.
                  type: object
                  default: {}
                  x-kubernetes-validations:
                    - rule: '!has(self.minQuorum) || self.minQuorum >= 3'
                      message: >-
                        spec.consensus may only be stricter than the default: minQuorum is at least 3, the smallest legal
                        quorum (of 4 agents), and at most 64; leave it out for the default. The executor takes the higher
                        of minQuorum and the default for the number of agents
                  properties:
                    minQuorum:
                      description: The quorum is the higher of this value and the default, (n+f+1)/2 rounded up.
                      type: integer
                      minimum: 1
                      maximum: 64
                    requiredRoles:
                      description: Roles that must be among the approvers.
                      type: array
                      maxItems: 6
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        enum: [detection, diagnosis, prediction, resolution, communication, verification]
                    roundSeconds:
                      description: How long a round is open, in seconds.
                      type: integer
                      minimum: 5
                      maximum: 600
                      default: 60
                    maxRounds:
                      description: Removed; see CHANGELOG.md.
                      x-kubernetes-preserve-unknown-fields: true
                gitOps:
                  description: >-
                    How to fix a target that Argo CD or Flux would revert. The default is Mitigate in mode Auto, or else Propose.
                  type: string
                  enum: [Propose, PullRequest, Mitigate, Patch]
                networkPolicies:
                  description: >-
                    Whether the network plugin enforces NetworkPolicies, which cannot be detected through the API.
                  type: string
                  enum: [Unknown, Enforced]
                  default: Unknown
                detection:
                  description: >-
                    The source of Incidents. Watch lets the detector report failing pods, harmful releases and changes, and
                    queue workers that fall behind. Alerts turns the detector off, so that only an alert rule or a user opens
                    an Incident.
                  type: string
                  enum: [Alerts, Watch]
                  default: Watch
                releaseGraceSeconds:
                  description: >-
                    Seconds after a release during which mode Auto does not roll it back, as long as all old pods still serve.
                  type: integer
                  minimum: 0
                  maximum: 900
                  default: 180
                namespaceGroups:
                  description: >-
                    Groups of namespaces that may see each other's health, changes and queue metrics. The groups of all policies
                    apply, whatever their match. Add them to an existing policy, because a new one also restricts what it
                    matches.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, namespaces]
                    properties:
                      name:
                        description: Name of the group, unique in its list.
                        type: string
                        minLength: 1
                        maxLength: 63
                      namespaces:
                        description: >-
                          Exact names of the members. Globs and selectors are not supported, so that a tenant cannot add itself.
                        type: array
                        minItems: 2
                        maxItems: 32
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                safeFixes:
                  description: Removed; see CHANGELOG.md.
                  x-kubernetes-preserve-unknown-fields: true
                userEdits:
                  description: Removed; see CHANGELOG.md.
                  x-kubernetes-preserve-unknown-fields: true
                revertHarmfulEdits:
                  description: Removed; see CHANGELOG.md.
                  x-kubernetes-preserve-unknown-fields: true
                restoreLastWorkingState:
                  description: Removed; see CHANGELOG.md.
                  x-kubernetes-preserve-unknown-fields: true
                releaseAnalysis:
                  description: Removed; see CHANGELOG.md.
                  x-kubernetes-preserve-unknown-fields: true
                escalateSevereHarm:
                  description: Removed; see CHANGELOG.md.
                  x-kubernetes-preserve-unknown-fields: true
                workers:
                  description: Removed; see CHANGELOG.md.
                  x-kubernetes-preserve-unknown-fields: true
            status:
              description: Whether the policy is valid and effective.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this status reflects.
                  type: integer
                  format: int64
                conditions:
                  description: Accepted and Effective.
                  type: array
                  maxItems: 8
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
