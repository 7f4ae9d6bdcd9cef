# Made by `make generate` from incident_commander.api.diagnosis_rule and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: diagnosisrules.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Namespaced
  names:
    kind: DiagnosisRule
    listKind: DiagnosisRuleList
    plural: diagnosisrules
    singular: diagnosisrule
    shortNames: [drule]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Source
          type: string
          jsonPath: .spec.source
          description: Log, Event or Condition.
        - name: Ignore
          type: boolean
          jsonPath: .spec.ignore
          description: Whether the message is known noise.
        - name: Accepted
          type: string
          jsonPath: .status.conditions[?(@.type=="Accepted")].status
          description: Whether the rule is valid.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Accepted")].message
          priority: 1
          description: Why the rule is invalid.
      schema:
        openAPIV3Schema:
          description: Adds advice to diagnoses in its namespace. It never affects plans, votes, verification or paging.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always DiagnosisRule.
              type: string
            metadata: {type: object}
            spec:
              description: A pattern and what it means.
              type: object
              required: [pattern]
              properties:
                source:
                  description: >-
                    Text to search: a log line, an Event as "REASON: MESSAGE", or a condition as "TYPE=STATUS REASON: MESSAGE".
                  type: string
                  enum: [Log, Event, Condition]
                  default: Log
                pattern:
                  description: An RE2 expression, searched anywhere in the text. Start it with (?i) to ignore case.
                  type: string
                  minLength: 1
                  maxLength: 512
                selector:
                  description: >-
                    Labels of the pod that logs, the Event's object, or the object with the condition. Empty matches all.
                  type: object
                  default: {}
                  properties:
                    matchLabels:
                      description: Every pair must be present.
                      type: object
                      maxProperties: 16
                      additionalProperties: {type: string, maxLength: 256}
                meaning:
                  description: The message's meaning. Required unless ignore is set.
                  type: string
                  maxLength: 256
                remedy:
                  description: Advice for on-call. It is displayed, never executed.
                  type: string
                  maxLength: 256
                link:
                  description: An http or https URL of further instructions, displayed as plain text.
                  type: string
                  maxLength: 256
                ignore:
                  description: >-
                    Marks the message as known noise. The diagnose command leaves it out; Incidents only label it.
                  type: boolean
                examples:
                  description: Test cases. A rule that fails one is not applied.
                  type: object
                  default: {}
                  properties:
                    match:
                      description: Texts that the pattern must match.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 1024}
                    noMatch:
                      description: Texts that the pattern must not match.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 1024}
            status:
              description: The result of validating the rule.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that was validated.
                  type: integer
                  format: int64
                conditions:
                  description: 'Accepted: whether the rule is valid and applied.'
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
