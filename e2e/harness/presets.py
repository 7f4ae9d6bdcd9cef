"""The live suites' policies, as differences from the preset ``auto`` that users get."""

from collections.abc import Sequence

from e2e.harness.api import Json
from e2e.harness.cluster import MARK
from incident_commander.api.presets import Preset, build_policy

ALERTS_ONLY: Json = {"detection": "Alerts", "prevention": "Observe"}
"""Turns off every source of fixes but alerts. A suite turns on again the ones that it measures."""


def build_suite_policy(name: str, namespaces: Sequence[str], overrides: Json) -> Json:
    """Return the preset's policy with some fields of its spec replaced, labelled for the clean-up."""
    policy = build_policy(Preset.AUTO, name, namespaces)
    policy["metadata"]["labels"] = dict(MARK)
    policy["spec"] |= overrides
    return policy
