# Made by `make generate` from incident_commander.api.notification_policy and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: notificationpolicies.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Cluster
  names:
    kind: NotificationPolicy
    listKind: NotificationPolicyList
    plural: notificationpolicies
    singular: notificationpolicy
    shortNames: [npol]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Tells
          type: string
          jsonPath: .spec.notify[0].destination
          description: The first destination.
        - name: Accepted
          type: string
          jsonPath: .status.conditions[?(@.type=="Accepted")].status
          description: Whether it is understood.
        - name: Delivering
          type: string
          jsonPath: .status.conditions[?(@.type=="Delivering")].status
          description: Whether its messages arrive.
        - name: Namespaces
          type: string
          jsonPath: .spec.match.namespaces
          description: Where it holds; empty is everywhere.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Escalation
          type: string
          jsonPath: .spec.escalation[0].after
          priority: 1
          description: When others are told, if nobody answers.
      schema:
        openAPIV3Schema:
          description: Who is told of which Incidents, when, and how loud.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always NotificationPolicy.
              type: string
            metadata: {type: object}
            spec:
              description: >-
                Who is told of which Incidents, when, and how loud. All policies that match count. Where none does, every
                destination is told of what is for people.
              type: object
              x-kubernetes-validations:
                - rule: has(self.notify) && size(self.notify) > 0 || has(self.escalation) && size(self.escalation) > 0
                  message: 'spec.notify is empty: name at least one destination, for example [{destination: on-call}]'
              properties:
                match:
                  description: Which Incidents the policy is about. Empty matches everything.
                  type: object
                  default: {}
                  properties:
                    namespaces:
                      description: >-
                        Shell globs over the Incident's namespace. Those about nodes are in the operator's own.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 256}
                    labels:
                      description: Every pair must be among the labels of one of its alerts.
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
                    outcomes:
                      description: How it ended. What is told before an end is told all the same.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        enum: [Remediated, Prevented, SelfHealed, Recommended, Rejected, RolledBack, Inconclusive, Expired,
                          Escalated]
                notify:
                  description: Who is told as soon as it happens.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [destination]
                  items:
                    type: object
                    x-kubernetes-validations:
                      - rule: '!has(self.remindEvery) || duration(self.remindEvery) >= duration(''1m'')'
                        message: remindEvery must be at least 1m, or nobody reads it any more
                    required: [destination]
                    properties:
                      destination:
                        description: >-
                          Name of a destination in the chart's notifications.destinations; that of notifications.urlSecret
                          is webhook.
                        type: string
                        minLength: 1
                        maxLength: 63
                      events:
                        description: >-
                          What it is told of. Opened: an Incident began. Acting: something is about to be changed. ApprovalRequired:
                          a plan waits for a person. Escalated: the Incident is for people. Recommended: nobody carried the
                          plan out. Undone: what was done was taken back. Claimed: a person took it over. Ended: it is over.
                        type: array
                        maxItems: 8
                        default: [ApprovalRequired, Escalated, Recommended]
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          enum: [Opened, Acting, ApprovalRequired, Escalated, Recommended, Undone, Claimed, Ended]
                      followUp:
                        description: >-
                          Acknowledge and resolve its pages, and report the end of every Incident that it was notified of.
                        type: boolean
                        default: true
                      report:
                        description: >-
                          Attach the report about an Incident once it is over, where that destination takes files: Slack by
                          an app, and e-mail.
                        type: boolean
                        default: true
                      remindEvery:
                        description: >-
                          Tell it again that often, for a day at most, while nobody answers an approval or an escalation.
                        type: string
                        minLength: 2
                        maxLength: 16
                        pattern: ^([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,4}s)?$
                quietHours:
                  description: Times at which messages wait.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-validations:
                      - rule: self.from != self.to
                        message: from and to are the same; for a whole day write 00:00 and 24:00
                    required: [from, to]
                    properties:
                      timezone:
                        description: IANA name of the time zone, such as Europe/Vienna.
                        type: string
                        maxLength: 256
                        default: UTC
                      days:
                        description: 'Days on which it begins; empty: every day.'
                        type: array
                        maxItems: 7
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          enum: [Monday, Tuesday, Wednesday, Thursday, Friday, Saturday, Sunday]
                      from:
                        description: When it begins.
                        type: string
                        maxLength: 5
                        pattern: ^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$
                      to:
                        description: When it ends; on the next day where that is not later than its beginning.
                        type: string
                        maxLength: 5
                        pattern: ^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$
                      severities:
                        description: Incidents of these severities are told of all the same.
                        type: array
                        maxItems: 3
                        default: [Critical]
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          enum: [Critical, Warning, Info]
                escalation:
                  description: Who is told while nobody answers an approval or an escalation.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [after, destinations]
                    properties:
                      after:
                        description: How long after people were first told that they are wanted.
                        type: string
                        minLength: 2
                        maxLength: 16
                        pattern: ^([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,4}s)?$
                      unless:
                        description: >-
                          Answered: not when somebody has decided about the plan, or claimed the Incident. Ended: not when
                          it is over.
                        type: string
                        enum: [Answered, Ended]
                        default: Answered
                      destinations:
                        description: Who is told.
                        type: array
                        minItems: 1
                        maxItems: 16
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          minLength: 1
                          maxLength: 63
                digest:
                  description: More messages than that within a time become one.
                  type: object
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.within) || (duration(self.within) >= duration('10s') && duration(self.within) <= duration('1h'))
                      message: 'within must be from 10s to 1h: nothing waits longer than that'
                  properties:
                    moreThan:
                      description: So many are sent one by one.
                      type: integer
                      minimum: 1
                      maximum: 1000
                      default: 10
                    within:
                      description: The time in which they are counted. No message waits longer than that for the others.
                      type: string
                      minLength: 2
                      maxLength: 16
                      pattern: ^([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,4}s)?$
                      default: 1m
            status:
              description: Whether the policy is understood, and its messages arrive.
              type: object
              properties:
                observedGeneration:
                  description: metadata.generation that status is about.
                  type: integer
                  format: int64
                conditions:
                  description: Accepted and Delivering.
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
