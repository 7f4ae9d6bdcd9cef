"""The policy of the reference stack."""

from e2e.harness.api import Json
from e2e.harness.presets import ALERTS_ONLY, build_suite_policy
from incident_commander.api.policy import DEFAULT_ACTIONS


def build_reference_policy() -> Json:
    """Return a policy that waits for alerts, also reruns Jobs, and has no grace period."""
    overrides = ALERTS_ONLY | {"actions": list(DEFAULT_ACTIONS), "releaseGraceSeconds": 0}
    return build_suite_policy("reference", ["team-*"], overrides)
