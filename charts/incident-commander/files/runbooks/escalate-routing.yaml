# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-routing
spec:
  description: Addresses, DNS names and routes must be corrected by their owners.
  match:
    causes: [ServiceProtocolMismatch, DependencyAddressWrong, GatewayMisrouted, DNSResolutionFailure,
      FaultInjected]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Requests are misrouted because of ${object.kind} ${object.name}. Correct the address, the route or the name that the evidence cites.
