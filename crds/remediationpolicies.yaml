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
          description: Whether it is understood.
        - name: Effective
          type: string
          jsonPath: .status.conditions[?(@.type=="Effective")].reason
          description: Whether it lets anything be done; if not, why.
        - name: Namespaces
          type: string
          jsonPath: .spec.match.namespaces
          description: Where it holds; empty is everywhere.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Actions
          type: string
          jsonPath: .spec.actions
          priority: 1
          description: What may be done.
        - name: Roles
          type: string
          jsonPath: .spec.consensus.requiredRoles
          priority: 1
          description: Who must approve.
        - name: Attempts
          type: integer
          jsonPath: .spec.limits.maxAttempts
          priority: 1
          description: Attempts per Incident.
        - name: GitOps
          type: string
          jsonPath: .spec.gitOps
          priority: 1
          description: What is done with GitOps-owned targets.
      schema:
        openAPIV3Schema:
          description: What may be done, where, by which actions, how often, and who must agree.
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
              description: >-
                What may be done, where, by which actions, how often, and who must agree. The most restrictive policy that
                matches wins; none means Observe.
              type: object
              default: {}
              x-kubernetes-validations:
                - rule: '!has(self.mode) || self.mode == ''Observe'' || (has(self.actions) && size(self.actions) > 0)'
                  message: >-
                    mode Approve or Auto needs spec.actions: list the actions that this policy allows, for example [RestartRollout];
                    or use mode Observe
              properties:
                mode:
                  description: Observe recommends only; Approve asks a person for each plan; Auto acts.
                  type: string
                  enum: [Observe, Approve, Auto]
                  default: Observe
                match:
                  description: Which Incidents the policy is about. Empty matches everything.
                  type: object
                  default: {}
                  properties:
                    namespaces:
                      description: >-
                        Shell globs over the target's namespace; the empty string stands for cluster-level objects.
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
                  description: Allowed actions; empty allows none but Escalate.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod, CordonNode,
                      UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv, ExpandVolume, DeleteJob,
                      RunJob, LimitTraffic, RevertChange, GitOpsProposal, Escalate]
                minConfidence:
                  description: >-
                    How sure a diagnosis must be before anything is done, in percent. The operator's own bars hold in any
                    case.
                  type: integer
                  minimum: 0
                  maximum: 100
                limits:
                  description: Bounds on what may be done.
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
                      description: Per Incident; attempts that did nothing or were inconclusive count.
                      type: integer
                      minimum: 1
                      maximum: 5
                      default: 2
                    cooldownSeconds:
                      description: Between two actions on one target.
                      type: integer
                      minimum: 0
                      maximum: 86400
                      default: 300
                    maxConcurrent:
                      description: >-
                        Actions carried out at once in the cluster. What is only being measured does not count.
                      type: integer
                      minimum: 1
                      maximum: 100
                      default: 3
                    maxPerHour:
                      description: Actions per hour in the cluster.
                      type: integer
                      minimum: 1
                      maximum: 1000
                      default: 20
                    minHealthyPercent:
                      description: Restarting or deleting never leaves fewer ready pods of the target than this.
                      type: integer
                      minimum: 0
                      maximum: 100
                      default: 51
                    maxReplicas:
                      description: No workload is scaled beyond this.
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
                        No volume is grown beyond this quantity. Without it none is grown at all, for a volume never shrinks
                        again.
                      type: string
                      maxLength: 256
                    deleteEmptyDirData:
                      description: >-
                        Pods with emptyDir volumes may be evicted, and what is in these is lost (as --delete-emptydir-data
                        of kubectl drain). So may those of a StatefulSet without claims be replaced.
                      type: boolean
                freezeWindows:
                  description: Times at which nothing is done.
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
                        description: 'Recurring: five-field cron at which the window begins.'
                        type: string
                        maxLength: 256
                      durationMinutes:
                        description: 'Recurring: how long it lasts, in minutes.'
                        type: integer
                        minimum: 1
                        maximum: 10080
                      timezone:
                        description: IANA name of the time zone of schedule.
                        type: string
                        maxLength: 256
                        default: UTC
                      from:
                        description: 'Once: begin (RFC 3339).'
                        type: string
                        format: date-time
                        maxLength: 256
                      until:
                        description: 'Once: end (RFC 3339).'
                        type: string
                        format: date-time
                        maxLength: 256
                verification:
                  description: Overrides of the runbook's verification; what is left out stays as the runbook says.
                  type: object
                  default: {}
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.windowSeconds) || !has(self.settleSeconds) || self.settleSeconds < self.windowSeconds
                      message: settleSeconds must be smaller than windowSeconds, or nothing would be measured
                  properties:
                    windowSeconds:
                      description: For how long success is measured, in seconds.
                      type: integer
                      minimum: 5
                      maximum: 7200
                    settleSeconds:
                      description: Not judged during this time after the write, in seconds.
                      type: integer
                      minimum: 0
                      maximum: 3600
                    pollSeconds:
                      description: How often it is measured, in seconds.
                      type: integer
                      minimum: 1
                      maximum: 600
                    promql:
                      description: Queries that must hold as well, beside those of the runbook.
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
                  description: How long a person has to approve.
                  type: object
                  default: {}
                  properties:
                    expiresAfterSeconds:
                      description: Without a decision after so many seconds nothing is done.
                      type: integer
                      minimum: 30
                      maximum: 86400
                      default: 900
                consensus:
                  description: May only be stricter than the default.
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
                      description: >-
                        The quorum is the higher of this and the default (n+f+1)/2, rounded up. The default depends on the
                        number of agents, so that only the smallest legal one, 3, can be held against it here.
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
                      description: After so many rounds without a quorum people are asked.
                      type: integer
                      minimum: 1
                      maximum: 5
                      default: 3
                gitOps:
                  description: >-
                    What to do with a target that a GitOps controller would revert: show the plan to people, or patch all
                    the same.
                  type: string
                  enum: [Propose, Patch]
                  default: Propose
                userEdits:
                  description: >-
                    How mode Auto treats a plan that reverts or counteracts a user's valid edit, such as a scale-down or a
                    lowered limit. RequireApproval waits for approval; Override executes the plan automatically.
                  type: string
                  enum: [RequireApproval, Override]
                  default: RequireApproval
                networkPolicies:
                  description: >-
                    Whether the network plugin enforces NetworkPolicies, which no API tells. LimitTraffic needs Enforced:
                    elsewhere its NetworkPolicy would be stored and do nothing.
                  type: string
                  enum: [Unknown, Enforced]
                  default: Unknown
            status:
              description: Whether the policy is understood.
              type: object
              properties:
                observedGeneration:
                  description: metadata.generation that status is about.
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
