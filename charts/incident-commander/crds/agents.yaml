# Made by `make generate` from incident_commander.api.agent and generators/crds; change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: agents.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  group: incidentcommander.io
  scope: Cluster
  names:
    kind: Agent
    listKind: AgentList
    plural: agents
    singular: agent
    shortNames: [agt]
    categories: [incident-commander]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Role
          type: string
          jsonPath: .spec.role
          description: Role of the agent.
        - name: Quarantined
          type: string
          jsonPath: .status.quarantine.offence
          description: Reason for the quarantine, if any.
        - name: Suspicion
          type: integer
          jsonPath: .status.suspicion
          description: Number of late, missing or inconsistent statements.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: ServiceAccount
          type: string
          jsonPath: .spec.serviceAccount
          priority: 1
          description: ServiceAccount of the agent.
        - name: Expires
          type: string
          jsonPath: .spec.publicKeys[0].notAfter
          priority: 1
          description: Expiry of the first key.
      schema:
        openAPIV3Schema:
          description: A voter, with its public keys and trust status.
          type: object
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 53
              message: >-
                an Agent's name has at most 53 characters: it is part of annotation keys (NAME-statement, NAME-vote)
            - rule: >-
                !has(self.spec.serviceAccount) || self.spec.serviceAccount == '' || self.spec.serviceAccount == 'agent-' +
                self.metadata.name
              message: >-
                spec.serviceAccount must be agent-NAME, NAME being the Agent's name: admission uses it to determine which
                annotations the agent may write
          required: [spec]
          properties:
            apiVersion:
              description: Always incidentcommander.io/v1alpha1.
              type: string
            kind:
              description: Always Agent.
              type: string
            metadata: {type: object}
            spec:
              description: Role and public keys. Written by the installer only.
              type: object
              x-kubernetes-validations:
                - rule: self.role == oldSelf.role
                  message: 'spec.role cannot be changed: create another Agent for another role'
              required: [publicKeys, role]
              properties:
                role:
                  description: The agent's role, which determines the checks it runs on a plan.
                  type: string
                  enum: [detection, diagnosis, prediction, resolution, communication, verification]
                serviceAccount:
                  description: >-
                    Name of the ServiceAccount in the operator's namespace that writes its statements, agent-NAME.
                  type: string
                  maxLength: 256
                publicKeys:
                  description: The agent's public keys. Validity periods overlap during rotation.
                  type: array
                  minItems: 1
                  maxItems: 4
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [keyId]
                  x-kubernetes-validations:
                    - rule: self.all(k, self.exists_one(o, o.publicKey == k.publicKey))
                      message: 'each public key can be listed once: remove the repeated one'
                  items:
                    type: object
                    x-kubernetes-validations:
                      - rule: self.notBefore < self.notAfter
                        message: notAfter must be later than notBefore
                    required: [keyId, notAfter, notBefore, publicKey]
                    properties:
                      keyId:
                        description: SHA-256 of the raw public key, 64 hex digits.
                        type: string
                        pattern: ^[0-9a-f]{64}$
                      publicKey:
                        description: Raw Ed25519 public key, 64 hex digits.
                        type: string
                        pattern: ^[0-9a-f]{64}$
                      notBefore:
                        description: Start of the key's validity.
                        type: string
                        format: date-time
                      notAfter:
                        description: End of the key's validity.
                        type: string
                        format: date-time
            status:
              description: The agent's trust status. Written by the coordinator.
              type: object
              properties:
                suspicion:
                  description: >-
                    Number of late, missing or inconsistent statements. Suspicion alone never invalidates a vote.
                  type: integer
                  minimum: 0
                quarantine:
                  description: Set while the agent's votes are ignored. Remove this field to lift the quarantine.
                  type: object
                  x-kubernetes-map-type: atomic
                  required: [incident, offence, since]
                  properties:
                    offence:
                      description: The offence that caused the quarantine.
                      type: string
                      enum: [BadSignature, Equivocation, ContradictedEvidence, OutsideCatalogue]
                    incident:
                      description: Namespace/name of the Incident in which the offence occurred.
                      type: string
                      maxLength: 256
                    since:
                      description: Time the quarantine started.
                      type: string
                      format: date-time
                    message:
                      description: Human-readable details.
                      type: string
                      maxLength: 1024
                    proof:
                      description: The DSSE envelopes, as JSON text, that prove it.
                      type: array
                      maxItems: 4
                      x-kubernetes-list-type: atomic
                      items: {type: string, maxLength: 65536}
                conditions:
                  description: Conditions of the agent.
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
