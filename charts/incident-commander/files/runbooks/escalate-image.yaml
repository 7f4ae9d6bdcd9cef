# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-image
spec:
  description: No earlier revision is known to work, or a rollback did not help. The registry, credentials or image name need a manual fix.
  match:
    causes: [ImageNotFound, ImagePullUnauthorized, ImageRegistryUnreachable]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Image ${facts.image} of ${object.kind} ${object.name} cannot be pulled. Check that name and tag exist, that imagePullSecrets are valid, and that the registry is reachable from the nodes.
