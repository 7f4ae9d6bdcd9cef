"""The policies that enable detection on the reference stack."""

from e2e.harness.api import Json
from e2e.harness.presets import ALERTS_ONLY, build_suite_policy
from e2e.reference.policy import build_reference_policy

DETECTED_PREFIX = "shop"


def build_policy() -> Json:
    """Return the reference policy with detection, for the namespaces that start with ``DETECTED_PREFIX``."""
    policy = build_reference_policy()
    policy["metadata"]["name"] = "detection"
    policy["spec"] |= {
        "detection": "Watch",
        "match": {"namespaces": [f"{DETECTED_PREFIX}-*"]},
        # The hourly budget is cluster-wide, and one trial must not delay another.
        "limits": {"maxPerHour": 100},
    }
    return policy


def build_release_policy() -> Json:
    """Return a policy that rolls back without an alert, with a short verification."""
    overrides = {
        "detection": "Watch",
        "actions": ["RollbackRollout"],
        "limits": {"maxPerHour": 100, "maxConcurrent": 12},
        "verification": {"windowSeconds": 120},
    }
    return build_suite_policy("release-analysis", [f"{DETECTED_PREFIX}-*"], ALERTS_ONLY | overrides)
