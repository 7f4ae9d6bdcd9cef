# Made by `make manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - admission/agents-dry-run-only.yaml
  - admission/agents-own-annotations.yaml
  - admission/approver-permissions.yaml
  - admission/decisions-of-people.yaml
  - admission/ended-incidents-only.yaml
  - admission/executor-not-here.yaml
  - admission/executor-pod-labels-only.yaml
  - admission/executor-replicasets-to-zero.yaml
  - admission/gateway-spec-only.yaml
  - admission/incident-status-owners.yaml
  - admission/incident-target-namespace.yaml
  - admission/own-objects-only.yaml
  - admission/people-decide-only.yaml
  - admission/rules-of-people.yaml
  - rbac/actions.yaml
  - rbac/agent-diagnosis.yaml
  - rbac/agents.yaml
  - rbac/changes.yaml
  - rbac/coordinator.yaml
  - rbac/executor.yaml
  - rbac/gateway.yaml
  - rbac/log-readers.yaml
  - rbac/people.yaml
