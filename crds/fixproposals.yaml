# Made by `make generate` from incident_commander.api.fix_proposal and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: fixproposals.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Namespaced
  names:
    kind: FixProposal
    listKind: FixProposalList
    plural: fixproposals
    singular: fixproposal
    shortNames: [fix]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Author
          type: string
          jsonPath: .spec.author
          description: The proposer.
        - name: Incident
          type: string
          jsonPath: .status.incident
          description: The Incident that handles the fix.
        - name: Phase
          type: string
          jsonPath: .status.phase
          description: Progress.
        - name: Verdict
          type: string
          jsonPath: .status.verdict
          description: The result.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
          description: Details of the phase or verdict.
      schema:
        openAPIV3Schema:
          description: >-
            A fix from a person, a pipeline or a model. The operator votes on it, applies it, and verifies or undoes it.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always FixProposal.
              type: string
            metadata: {type: object}
            spec:
              description: The proposed fix. Only withdrawn can change after submission.
              type: object
              required: [author, reason, steps]
              properties:
                author:
                  description: Name of the proposer. Must match the authenticated user, unless submittedBy is set.
                  type: string
                  maxLength: 256
                submittedBy:
                  description: >-
                    The MCP server, if it submitted the fix for an author that it authenticated. Such a fix always needs approval.
                  type: string
                  maxLength: 256
                reason:
                  description: Why the author expects the fix to work. It is shown to the approver and is not checked.
                  type: string
                  minLength: 1
                  maxLength: 1024
                incident:
                  description: >-
                    Name of the Incident to fix. If omitted, the operator uses the workload's ongoing Incident or opens one.
                  type: string
                  maxLength: 256
                steps:
                  description: The changes, in order. All but four of them must revert, roll back or restart.
                  type: array
                  minItems: 1
                  maxItems: 12
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-validations:
                      - rule: '[has(self.patch), has(self.revert), has(self.action)].exists_one(x, x)'
                        message: set exactly one of patch, revert and action
                    required: [target]
                    properties:
                      target:
                        description: >-
                          An object in the FixProposal's namespace. A revert can also name a shared object that the namespace
                          relies on.
                        type: object
                        required: [kind, name]
                        properties:
                          kind:
                            description: >-
                              Kind of the object, for example Deployment. For SetField, it is Kind.version.group.
                            type: string
                            maxLength: 256
                          name:
                            description: Name of the object.
                            type: string
                            maxLength: 256
                      patch:
                        description: A patch or manifest, as YAML or JSON text.
                        type: string
                        minLength: 1
                        maxLength: 32768
                      patchType:
                        description: >-
                          The format of a patch: one of kubectl's three, a changed manifest, or lines to replace in a ConfigMap
                          entry.
                        type: string
                        enum: [strategic, merge, json, manifest, text]
                        default: strategic
                      revert:
                        description: ID of a recorded change to revert, from kubectl incident changes.
                        type: string
                        maxLength: 256
                      action:
                        description: An action from the catalogue.
                        type: string
                        enum: [RestartRollout, RollbackRollout, ScaleWorkload, SetResources, PatchHPA, DeletePod, CordonNode,
                          UncordonNode, SuspendCronJob, SuspendJob, EvictPod, DrainNode, IsolatePod, SetEnv, ExpandVolume,
                          DeleteJob, RunJob, LimitTraffic, RevertChange, AbortRollout, SetField, PatchObject, GitOpsProposal,
                          Escalate, RevertAsApprover, RollbackHelmRelease]
                      parameters:
                        description: Parameters of the action. They are taken literally.
                        type: object
                        maxProperties: 16
                        additionalProperties: {type: string, maxLength: 256}
                checks:
                  description: >-
                    PromQL checks that must pass besides the operator's own. They are confined to the namespace.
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
                previewKey:
                  description: >-
                    Makes this a short-lived preview that changes nothing. The response is encrypted for this X25519 key.
                  type: string
                  pattern: ^[0-9a-f]{64}$
                withdrawn:
                  description: >-
                    Set by the author to cancel the fix, or to request its undo once it is applied. It cannot be unset.
                  type: boolean
            status:
              description: >-
                Progress and result. The verification agent writes preview; the coordinator writes all other fields.
              type: object
              default: {phase: Pending}
              properties:
                phase:
                  description: Progress of a FixProposal.
                  type: string
                  enum: [Pending, Voting, AwaitingApproval, AwaitingMerge, Applying, Verifying, Undoing, Finished]
                verdict:
                  description: The result of a FixProposal.
                  type: string
                  enum: [Remediated, NoHarm, Refused, Rejected, Withdrawn, Undone, Unverified]
                reason:
                  description: CamelCase reason for the phase or verdict, such as that of the guard that refused the fix.
                  type: string
                  maxLength: 256
                message:
                  description: Human-readable details.
                  type: string
                  maxLength: 1024
                incident:
                  description: Name of the Incident that handles the fix.
                  type: string
                  maxLength: 256
                planDigest:
                  description: Digest of the plan that was derived from the steps.
                  type: string
                  maxLength: 256
                before:
                  description: How the service did before the fix.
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
                                How long a pod of the newest revision ran before a recent crash, if between one and ten minutes.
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
                after:
                  description: How the service did with the fix in place.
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
                                How long a pod of the newest revision ran before a recent crash, if between one and ten minutes.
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
                effect:
                  description: >-
                    How a fix that failed verification compares with the state before it. Worse means because of the fix.
                  type: string
                  enum: [Better, Unchanged, Worse]
                failedChecks:
                  description: The verification checks that did not pass, with what they observed.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items: {type: string, maxLength: 1024}
                finishedAt:
                  description: Time of the verdict.
                  type: string
                  format: date-time
                preview:
                  description: 'The response to a preview: compressed, encrypted and encoded as base64.'
                  type: string
                  maxLength: 524288
