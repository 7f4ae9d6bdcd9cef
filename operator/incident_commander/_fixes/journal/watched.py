"""The kinds that the change journal watches, and the agents that write it."""

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP
from incident_commander.api.role import Role

WRITERS = (Role.DETECTION, Role.VERIFICATION)
"""The agents that write journals. For separation of duties, they neither diagnose changes nor propose reverts."""

WATCHED: tuple[Kind, ...] = (
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.DAEMON_SET,
    kinds.CRON_JOB,
    kinds.CONFIG_MAP,
    kinds.SERVICE,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.POD_DISRUPTION_BUDGET,
    kinds.INGRESS,
    kinds.HTTP_ROUTE,
    kinds.RESOURCE_QUOTA,
    kinds.LIMIT_RANGE,
    kinds.NETWORK_POLICY,
    kinds.ROLE,
    kinds.ROLE_BINDING,
    kinds.CLUSTER_ROLE,
    kinds.CLUSTER_ROLE_BINDING,
    kinds.NODE,
    kinds.VALIDATING_WEBHOOK,
    kinds.MUTATING_WEBHOOK,
    kinds.SERVICE_ACCOUNT,
    kinds.NAMESPACE,
    kinds.PRIORITY_CLASS,
)

STORE = "incident-commander-changes-"
"""Name prefix of the journal ConfigMaps, followed by the writer's role and a number."""
LABEL = f"{GROUP}/journal"
"""Label of the journal ConfigMaps. Watches exclude them because they are large and change constantly."""
PARTS = 4
"""The number of ConfigMaps per writer."""


def store_names(writer: Role) -> tuple[str, ...]:
    """Return the names of a writer's ConfigMaps. The chart's RBAC and admission rules list the same names."""
    return tuple(f"{STORE}{writer.value}-{number}" for number in range(PARTS))
