# Made by `make generate` from incident_commander.api.service_profile and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: serviceprofiles.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Namespaced
  names:
    kind: ServiceProfile
    listKind: ServiceProfileList
    plural: serviceprofiles
    singular: serviceprofile
    shortNames: [sprof]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Tier
          type: string
          jsonPath: .spec.tier
          description: Service tier.
        - name: Team
          type: string
          jsonPath: .spec.team
          description: Owning team.
        - name: Targets
          type: string
          jsonPath: .spec.targets
          description: Matched workloads; empty matches the whole namespace.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Cost
          type: string
          jsonPath: .spec.cost.perMinute
          priority: 1
          description: Cost per minute of full outage.
        - name: Currency
          type: string
          jsonPath: .spec.cost.currency
          priority: 1
          description: Currency of the cost.
        - name: Users
          type: integer
          jsonPath: .spec.users
          priority: 1
          description: Concurrent users.
      schema:
        openAPIV3Schema:
          description: Describes a service's owner, users, outage cost and SLO, for impact estimates.
          type: object
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always ServiceProfile.
              type: string
            metadata: {type: object}
            spec:
              description: Selects workloads in the namespace and describes their business value.
              type: object
              default: {}
              properties:
                targets:
                  description: >-
                    Shell globs for KIND/NAME, for example Deployment/web-*. If empty, only the selector applies.
                  type: array
                  maxItems: 32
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
                tier:
                  description: Free-form service tier.
                  type: string
                  maxLength: 256
                team:
                  description: The owning team. Monthly reports can be filtered by team.
                  type: string
                  maxLength: 256
                escalation:
                  description: Escalation contact, shown in reports.
                  type: string
                  maxLength: 256
                users:
                  description: Number of concurrent users.
                  type: integer
                  minimum: 0
                cost:
                  description: The cost of one minute of full outage.
                  type: object
                  required: [currency, perMinute]
                  properties:
                    perMinute:
                      description: >-
                        Revenue that is lost, or cost that arises, in a minute of full outage: a decimal number as text.
                      type: string
                      pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?$
                    currency:
                      description: ISO 4217, for example EUR.
                      type: string
                      pattern: ^[A-Z]{3}$
                    basis:
                      description: Source of the value, shown with every cost in reports.
                      type: string
                      maxLength: 1024
                objective:
                  description: The service level objective (SLO) and how it is measured.
                  type: object
                  properties:
                    percent:
                      description: Percentage of requests that must succeed, as a string.
                      type: string
                      pattern: ^[0-9]{1,2}(\.[0-9]{1,5})?$
                      default: '99.9'
                    windowDays:
                      description: SLO window in days.
                      type: integer
                      minimum: 1
                      maximum: 366
                      default: 30
                    errorRatio:
                      description: >-
                        PromQL for the error ratio (0 to 1), restricted to this namespace. Defaults to common request metrics.
                      type: string
                      maxLength: 1024
                    maxLatencyMilliseconds:
                      description: >-
                        Mean request latency at which users are considered affected. If unset, latency is ignored.
                      type: integer
                      minimum: 1
                byHand:
                  description: >-
                    Manual recovery baseline. Reports use it to estimate avoided downtime until enough Incidents are recorded.
                  type: object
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
                requestMetrics:
                  description: >-
                    The service's own request metrics, as PromQL selectors. Only series of this namespace are read.
                  type: object
                  required: [failures, requests]
                  properties:
                    requests:
                      description: >-
                        Counter of all requests, including failed ones, for example orders_total{route!="/healthz"}.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      pattern: ^\s*([a-zA-Z_:][a-zA-Z0-9_:]*\s*(\{[\s\S]*\})?|\{\s*"[\s\S]*\})\s*$
                    failures:
                      description: Counter of failed requests, for example orders_total{result="error"}.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      pattern: ^\s*([a-zA-Z_:][a-zA-Z0-9_:]*\s*(\{[\s\S]*\})?|\{\s*"[\s\S]*\})\s*$
                    durationSeconds:
                      description: >-
                        Histogram or summary of latency in seconds, without _sum or _count, for example order_duration_seconds.
                      type: string
                      maxLength: 1024
                      pattern: ^\s*([a-zA-Z_:][a-zA-Z0-9_:]*\s*(\{[\s\S]*\})?|\{\s*"[\s\S]*\})\s*$
                dependencies:
                  description: >-
                    Dependencies of the selected workloads, in addition to the discovered ones. All matching profiles apply.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [kind, name]
                    properties:
                      kind:
                        description: >-
                          The kind of dependency. Store is a database or cache, which they share with all that declare the
                          same name.
                        type: string
                        enum: [Service, Deployment, StatefulSet, DaemonSet, Store]
                      name:
                        description: >-
                          Name in this namespace, or NAME.NAMESPACE for a Service elsewhere. Declaring a Service grants no
                          access to it.
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                queues:
                  description: >-
                    The queues of the selected workloads. They replace the consumed queues that would be discovered.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: The name in the broker's metrics, for example orders.
                        type: string
                        minLength: 1
                        maxLength: 253
                      role:
                        description: Whether the workloads receive or send its messages.
                        type: string
                        enum: [Consumes, Produces]
                        default: Consumes
                      consumerGroup:
                        description: The consumer group of Kafka or a Redis stream, or the durable consumer of NATS.
                        type: string
                        maxLength: 256
                      namespace:
                        description: >-
                          The exporter's namespace. Another namespace is read only if it is in a namespace group with this
                          one.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$
                      matchLabels:
                        description: Labels that separate queues of the same name, for example vhost or service.
                        type: object
                        maxProperties: 8
                        additionalProperties: {type: string, maxLength: 256}
                      backlog:
                        description: >-
                          Gauge of the waiting messages, for example jobs_pending{queue="mail"}. It replaces the known metrics.
                        type: string
                        maxLength: 1024
                        pattern: ^\s*([a-zA-Z_:][a-zA-Z0-9_:]*\s*(\{[\s\S]*\})?|\{\s*"[\s\S]*\})\s*$
                      consumed:
                        description: >-
                          Counter of the successfully processed messages, for example jobs_done_total. It is read only with
                          backlog.
                        type: string
                        maxLength: 1024
                        pattern: ^\s*([a-zA-Z_:][a-zA-Z0-9_:]*\s*(\{[\s\S]*\})?|\{\s*"[\s\S]*\})\s*$
                      periodSeconds:
                        description: >-
                          For SQS, the exporter's period if it was changed: period in YACE, period_seconds in cloudwatch_exporter.
                        type: integer
                        minimum: 60
                        maximum: 600
                      delaySeconds:
                        description: >-
                          For SQS, the exporter's delay if it was changed: delay in YACE, delay_seconds in cloudwatch_exporter.
                        type: integer
                        minimum: 0
                        maximum: 900
