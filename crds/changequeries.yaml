# Made by `make generate` from incident_commander.api.change_query and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: changequeries.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Namespaced
  names:
    kind: ChangeQuery
    listKind: ChangeQueryList
    plural: changequeries
    singular: changequery
    shortNames: [chq]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Requester
          type: string
          jsonPath: .spec.requester.username
          description: Creator of the query.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Since
          type: string
          jsonPath: .spec.since
          priority: 1
          description: Start of the period.
      schema:
        openAPIV3Schema:
          description: >-
            Requests a namespace's recorded changes. The CLI and console create it, and agents delete it within a minute.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always ChangeQuery.
              type: string
            metadata: {type: object}
            spec:
              description: The request.
              type: object
              required: [publicKey, requester, since]
              properties:
                requester:
                  description: >-
                    The creator of the query, which admission enforces. Responses have only content that this user may list.
                  type: object
                  required: [username]
                  properties:
                    username:
                      description: Name of the user.
                      type: string
                      maxLength: 1024
                    uid:
                      description: UID of the user.
                      type: string
                      maxLength: 1024
                    groups:
                      description: Groups of the user.
                      type: array
                      maxItems: 1024
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 1024}
                    extra:
                      description: Further attributes that authorisers use, such as a token's scopes.
                      type: object
                      maxProperties: 64
                      additionalProperties:
                        type: array
                        maxItems: 1024
                        x-kubernetes-list-type: set
                        items: {type: string, maxLength: 1024}
                since:
                  description: Start of the period.
                  type: string
                  format: date-time
                publicKey:
                  description: >-
                    X25519 key for which the responses are encrypted, so that other readers of the query learn nothing.
                  type: string
                  pattern: ^[0-9a-f]{64}$
            status:
              description: The responses. Admission lets each agent write only its own.
              type: object
              properties:
                detection:
                  description: Response of the detection agent.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [versions]
                  properties:
                    versions:
                      description: Object versions, compressed, encrypted and encoded as base64.
                      type: string
                      maxLength: 524288
                    until:
                      description: Time of the journal's last write.
                      type: string
                      format: date-time
                    completeSince:
                      description: Time after which no version is missing.
                      type: string
                      format: date-time
                verification:
                  description: Response of the verification agent.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [versions]
                  properties:
                    versions:
                      description: Object versions, compressed, encrypted and encoded as base64.
                      type: string
                      maxLength: 524288
                    until:
                      description: Time of the journal's last write.
                      type: string
                      format: date-time
                    completeSince:
                      description: Time after which no version is missing.
                      type: string
                      format: date-time
