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
          description: Whether the policy is valid.
        - name: Delivering
          type: string
          jsonPath: .status.conditions[?(@.type=="Delivering")].status
          description: Whether its messages arrive.
        - name: Namespaces
          type: string
          jsonPath: .spec.match.namespaces
          description: Matched namespaces; empty matches all.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Escalation
          type: string
          jsonPath: .spec.escalation[0].after
          priority: 1
          description: Delay before the first escalation step.
      schema:
        openAPIV3Schema:
          description: Routes notifications about Incidents to destinations, with quiet hours, digests and escalation.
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
              description: Routing, timing and escalation of notifications.
              type: object
              x-kubernetes-validations:
                - rule: has(self.notify) && size(self.notify) > 0 || has(self.escalation) && size(self.escalation) > 0
                  message: 'spec.notify is empty: name at least one destination, for example [{destination: on-call}]'
              properties:
                match:
                  description: Selects the Incidents that the policy applies to. Empty matches all.
                  type: object
                  default: {}
                  properties:
                    namespaces:
                      description: >-
                        Shell globs for the Incident's namespace. Incidents about nodes are in the operator's namespace.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 256}
                    labels:
                      description: Labels that must all be present on one of the Incident's alerts.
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
                      description: >-
                        Outcomes of the Incident. Does not filter notifications sent while the Incident is open.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        enum: [Remediated, Prevented, SelfHealed, Recommended, Rejected, RolledBack, Inconclusive, Expired,
                          Escalated, NoHarm]
                    predicted:
                      description: >-
                        If true, the policy selects only predictions without alerts. Otherwise it never selects them.
                      type: boolean
                notify:
                  description: Destinations to notify immediately.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [destination]
                  items:
                    type: object
                    x-kubernetes-validations:
                      - rule: '!has(self.remindEvery) || duration(self.remindEvery) >= duration(''1m'')'
                        message: remindEvery must be at least 1m
                    required: [destination]
                    properties:
                      destination:
                        description: A name from the chart's notifications.destinations.
                        type: string
                        minLength: 1
                        maxLength: 63
                      events:
                        description: 'Events to send. Opened: an Incident was created.'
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
                      insights:
                        description: >-
                          Follow up with model output and similar incidents. By default only Slack apps and email receive
                          them.
                        type: boolean
                      report:
                        description: >-
                          Attach the report when an Incident finishes, if the destination supports files (Slack apps and email).
                        type: boolean
                        default: true
                      remindEvery:
                        description: >-
                          Reminder interval for unanswered approval requests and escalations. Reminders stop after a day.
                        type: string
                        minLength: 2
                        maxLength: 16
                        pattern: ^([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,4}s)?$
                quietHours:
                  description: Periods during which notifications are deferred.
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
                        description: Days on which the period starts. Empty means every day.
                        type: array
                        maxItems: 7
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          enum: [Monday, Tuesday, Wednesday, Thursday, Friday, Saturday, Sunday]
                      from:
                        description: Start time, as HH:MM.
                        type: string
                        maxLength: 5
                        pattern: ^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$
                      to:
                        description: End time, as HH:MM. Falls on the next day unless it is later than the start time.
                        type: string
                        maxLength: 5
                        pattern: ^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$
                      severities:
                        description: Severities that are still notified during quiet hours.
                        type: array
                        maxItems: 3
                        default: [Critical]
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          enum: [Critical, Warning, Info]
                escalation:
                  description: Further destinations to notify while an approval request or escalation is unanswered.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [after, destinations]
                    properties:
                      after:
                        description: Delay after the first notification that requested manual action.
                        type: string
                        minLength: 2
                        maxLength: 16
                        pattern: ^([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,4}s)?$
                      unless:
                        description: Answered skips the step once a user has decided on the plan or claimed the Incident.
                        type: string
                        enum: [Answered, Ended]
                        default: Answered
                      destinations:
                        description: Destinations to notify.
                        type: array
                        minItems: 1
                        maxItems: 16
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          minLength: 1
                          maxLength: 63
                digest:
                  description: Combines bursts of notifications into a single message.
                  type: object
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.within) || (duration(self.within) >= duration('10s') && duration(self.within) <= duration('1h'))
                      message: within must be from 10s to 1h
                  properties:
                    moreThan:
                      description: Number of messages sent individually before the rest are combined.
                      type: integer
                      minimum: 1
                      maximum: 1000
                      default: 10
                    within:
                      description: Window in which messages are counted, and the longest that a message is delayed.
                      type: string
                      minLength: 2
                      maxLength: 16
                      pattern: ^([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,4}s)?$
                      default: 1m
            status:
              description: Validity and delivery status of the policy.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this status reflects.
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
