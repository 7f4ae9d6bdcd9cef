# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-node-component
spec:
  description: Node and control plane services must be restarted by a cluster administrator.
  match:
    causes: [KubeletDown, ContainerRuntimeDown, KubeProxyDown, NetworkPluginDown, NodeClockSkewed, SchedulerDown,
      ControlPlaneDown]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          A component on node ${object.name} is failing: ${facts.reason}. On the node, check the kubelet, the container runtime and the static pods with systemctl status and journalctl.
