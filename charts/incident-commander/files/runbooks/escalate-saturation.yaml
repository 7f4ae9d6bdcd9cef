# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-saturation
spec:
  description: The source of the load, latency or packet loss needs manual investigation.
  match:
    causes: [CPUSaturated, DiskSaturated, NetworkLatency, PacketLoss, TrafficSurge, DependencySlow]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} is slow or saturated; the evidence shows which metrics changed first and by how much. Find the source of the load or the underlying fault.
