"""The actions that an installation must enable itself. ``make manifests`` writes them into the chart's values."""

from incident_commander.api.plan import ActionName
from incident_commander.api.policy import DEFAULT_ACTIONS

DISABLED_ACTIONS = frozenset(ActionName) - {*DEFAULT_ACTIONS, ActionName.ESCALATE, ActionName.GITOPS_PROPOSAL}
