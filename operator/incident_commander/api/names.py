"""Externally visible names: API group, annotation and label keys, field managers."""

import re
from typing import Final

GROUP = "incidentcommander.io"
VERSION = "v1alpha1"
API_VERSION: Final = "incidentcommander.io/v1alpha1"

SERVICE_DNS_NAME = re.compile(r"(?:[-a-z0-9]+\.)?([-a-z0-9]+)\.([-a-z0-9]+)\.svc(?:\..*)?")
"""``[POD.]SERVICE.NAMESPACE.svc[.DOMAIN]``. The groups are the Service and its namespace."""
DNS_LABEL = r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?"
"""The pattern of an RFC 1123 label, such as a namespace name."""
DNS_SUBDOMAIN = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*"
"""The pattern of most object names. Kubernetes limits their total length, but not that of each label."""

OPERATOR_NAMESPACE = "incident-commander"
"""Default namespace of the operator; Incidents about cluster-level objects live there."""

LABEL_MANAGED = f"{GROUP}/managed"
"""``"true"`` on a namespace or a workload opts it in to remediation; ``"false"`` on a workload opts it out."""
LABEL_PREDICTED_TARGET = f"{GROUP}/predicted-target"
"""On the scanner's Incidents: the target label that an outage of the same object would have."""
LABEL_MUTED = f"{GROUP}/muted"
"""On the scanner's Incidents that exceed the notification budget."""
LABEL_TARGET_HASH = f"{GROUP}/target"
"""On an Incident: short hash of its target, so that open Incidents of one target are found by a selector."""
LABEL_KEEP = f"{GROUP}/keep"
"""``"true"`` exempts an Incident from retention limits."""
LABEL_ARCHIVED = f"{GROUP}/archived"
"""Set by the coordinator on long-finished Incidents, which components then skip at startup."""
NOT_ARCHIVED = f"!{LABEL_ARCHIVED}"
"""Label selector for Incidents that are not archived."""
LABEL_RESTORED = f"{GROUP}/restored"
"""Original UID of an Incident recreated by `audit restore`. Restored Incidents are never acted on."""
LABEL_VELERO_RESTORE = "velero.io/restore-name"
"""Set by Velero on each object that it restores, by default without its status."""
LABEL_STORM = f"{GROUP}/storm"
"""``"true"`` on the one Incident that represents an alert storm of its namespace."""
ANNOTATION_KEY_ID = f"{GROUP}/key-id"
"""On an agent's Lease: ID of the signing key in use. Informational only."""
ANNOTATION_AUDIT_SINK = f"{GROUP}/audit-sink"
"""On an AuditEventsNotDelivered Event: the name of the failing sink."""
ANNOTATION_AUDIT_ERROR = f"{GROUP}/audit-error"
"""On an AuditEventsNotDelivered Event: the sink's error, redacted."""
ANNOTATION_RESTARTED_AT = f"{GROUP}/restartedAt"
"""Put on a pod template by RestartRollout."""

ANNOTATION_ALLOWED_SINCE = f"{GROUP}/allowed-since"
"""Set by users on an object: undos before this time (RFC 3339) no longer block remediation."""
ANNOTATION_RETRIED_AT = f"{GROUP}/retried-at"
"""Set on a workload to end its controller's backoff, once the reason for refusing its pods is removed."""
ANNOTATION_MADE_BY = f"{GROUP}/made-by"
"""On an object that the executor created: the plan and step, so that creation is idempotent."""
LABEL_ISOLATED = f"{GROUP}/isolated"
"""``"true"`` on a pod that IsolatePod removed from its Services and kept for debugging."""
ANNOTATION_FOLLOW_CALLS_TO = f"{GROUP}/follow-calls-to"
"""On a Namespace: the namespaces into which diagnosis follows its failing calls, comma-separated, or ``*``."""
ANNOTATION_SHARE_HEALTH_WITH = f"{GROUP}/share-health-with"
"""On a Namespace: the namespaces that may see the health of its Services, comma-separated, or ``*``."""
ANNOTATION_OFFER = f"{GROUP}/offer"
"""Offers a suspended CronJob as the template of a custom fix."""
ANNOTATION_DEPLOY_ACCOUNT = f"{GROUP}/deploy-account"
"""On a workload or its Namespace: the ServiceAccount of that namespace as which its Helm release is rolled back."""
ANNOTATION_HELM_ROLLBACK = f"{GROUP}/helm-rollback"
"""On an Incident: the Helm runner's report on the last attempt."""
ANNOTATION_ROLLBACK = f"{GROUP}/rollback"
"""On a workload, its pod template or its Namespace: ``safe``, ``ask`` or ``never``."""
ANNOTATION_DISPOSABLE_VOLUMES = f"{GROUP}/disposable-volumes"
"""On a pod template: the emptyDir volumes whose content may be lost, separated by commas."""
ANNOTATION_RERUN = f"{GROUP}/rerun"
"""``"allowed"`` marks a CronJob as safe to rerun."""
ANNOTATION_PAUSED_BY = f"{GROUP}/paused-by"
"""On an object that the executor has excluded from its Flux Kustomization: the Incident."""
LABEL_PAUSED = f"{GROUP}/paused"
ANNOTATION_PAUSES = f"{GROUP}/pauses"
"""On an Application, Kustomization or HelmRelease that the executor has paused: the attempts that need the pause."""
ANNOTATION_HEALTHY_REVISION = f"{GROUP}/last-healthy-revision"

FIELD_MANAGER_COORDINATOR = "incident-commander-coordinator"
FIELD_MANAGER_EXECUTOR = "incident-commander-executor"
FIELD_MANAGER_REVERT = "kubectl-incident-revert"
FIELD_MANAGER_HANDOVER = "incident-commander-handover"
"""Identifies, in the audit log, the requests that change only field ownership."""
FIELD_MANAGER_GATEWAY = "incident-commander-gateway"
EVENT_COMPONENT = "incident-commander"

ROLES: tuple[str, ...] = ("detection", "diagnosis", "prediction", "resolution", "communication", "verification")
"""The six agents, in the order in which they publish statements."""

STATEMENT_PAYLOAD_TYPE = "application/vnd.incidentcommander.statement.v1alpha1+json"
"""DSSE payloadType of every signed statement and vote."""


def statement_annotation(agent: str) -> str:
    """Return the annotation key for the agent's signed statement."""
    return f"{GROUP}/{agent}-statement"


def vote_annotation(agent: str) -> str:
    """Return the annotation key for the agent's signed vote."""
    return f"{GROUP}/{agent}-vote"


def agent_field_manager(agent: str) -> str:
    """Return the field manager for the agent's annotations."""
    return f"incident-commander-agent-{agent}"
