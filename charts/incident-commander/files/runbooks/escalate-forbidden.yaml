# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-forbidden
spec:
  description: Permissions are never granted automatically.
  match:
    causes: [RBACForbidden, TLSCertificateInvalid, NetworkPolicyBlocks]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name}: access is denied; see the evidence. If access is intended, grant the permission, renew the certificate or update the policy.
