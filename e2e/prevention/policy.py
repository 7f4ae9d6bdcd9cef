"""The policy of the prevention suite."""

from e2e.harness.api import Json
from e2e.harness.presets import ALERTS_ONLY, build_suite_policy


def build_prevention_policy() -> Json:
    """Return a policy that acts on forecasts automatically where it can."""
    overrides = {
        "prevention": "Auto",
        "actions": [
            *("RestartRollout", "RollbackRollout", "RevertChange", "SetResources"),
            *("ScaleWorkload", "PatchHPA", "ExpandVolume", "DeletePod"),
        ],
        # These limits are cluster-wide, and one case must not delay another.
        "limits": {"maxConcurrent": 30, "maxPerHour": 200},
    }
    return build_suite_policy("prevention", ["team-*"], ALERTS_ONLY | overrides)
