# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-start-up
spec:
  description: Volumes, sandboxes and ports are set up by the platform.
  match:
    causes: [VolumeMountFailed, PodSandboxFailed, PortConflict, VolumePermissionDenied]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} cannot start or use its volumes (container ${facts.container}). Check the events: kubectl describe pod -n ${object.namespace} ${facts.pod}
