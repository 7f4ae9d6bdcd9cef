"""The settings that only stored RemediationPolicies have, and how such a policy is read.

The CRD retains them, because the API server would otherwise hide a setting that made a policy stricter.
"""

import json
from collections.abc import Mapping
from typing import Any

from incident_commander.api.plan import MAX_PLANNING_ROUNDS

REMOVED_SETTINGS = (
    "safeFixes",
    "userEdits",
    "revertHarmfulEdits",
    "restoreLastWorkingState",
    "releaseAnalysis",
    "escalateSevereHarm",
    "workers",
    "approval.forMeasuredHarm",
    "limits.deleteEmptyDirData",
    "consensus.maxRounds",
)
"""Paths below ``spec``. Every earlier release stored a default for the last one, so it marks all their policies."""


def list_removed_settings(spec: Mapping[str, Any]) -> list[str]:
    """Return the paths of the removed settings that a stored spec has."""
    return [path for path in REMOVED_SETTINGS if _read(spec, path) is not None]


def is_auto_withheld(spec: Mapping[str, Any]) -> bool:
    """Return True if the spec's author chose mode Auto with settings under which it applied less than it does now."""
    if spec.get("mode") != "Auto" or not list_removed_settings(spec):
        return False
    detects_all = _read(spec, "releaseAnalysis") == "Enabled" and _read(spec, "workers.detection") is True
    return (
        _read(spec, "safeFixes.enabled") is not True
        or bool(_read(spec, "approval.forMeasuredHarm"))
        or _read(spec, "consensus.maxRounds") in range(MAX_PLANNING_ROUNDS)
        or not (detects_all or spec.get("detection") == "Alerts")
    )


def list_unmet_choices(spec: Mapping[str, Any]) -> list[str]:
    """Return each way in which the policy does less than its author chose, because of its removed settings."""
    unmet = []
    if is_auto_withheld(spec):
        unmet.append("the policy runs in mode Approve, because mode Auto now applies fixes that it did not allow")
    had_analysis = _read(spec, "releaseAnalysis") in ("Enabled", "Report") or _read(spec, "workers.detection")
    if had_analysis and spec.get("detection") == "Alerts":
        unmet.append("releases and queue workers are no longer judged; set detection: Watch")
    return unmet


def describe_removed_settings(spec: Mapping[str, Any]) -> str:
    """Name the spec's removed settings and their effect. Return an empty string if it has none."""
    if not (paths := list_removed_settings(spec)):
        return ""
    effects = "; ".join(list_unmet_choices(spec)) or "they have no effect"
    return f"these settings were removed: {', '.join(paths)}; {effects}"


def advise_removal(name: str, spec: Mapping[str, Any]) -> str:
    """Return the step that deletes the policy's removed settings."""
    patch: dict[str, Any] = {}
    for path in list_removed_settings(spec):
        parent, _, key = path.rpartition(".")
        (patch.setdefault(parent, {}) if parent else patch)[key] = None
    command = f"kubectl patch rpol {name} --type=merge -p '{json.dumps({'spec': patch}, separators=(',', ':'))}'"
    return f"read CHANGELOG.md, delete them from the policy's manifest, and run {command}"


def _read(spec: Mapping[str, Any], path: str) -> Any:
    value: Any = spec
    for key in path.split("."):
        value = value.get(key) if isinstance(value, Mapping) else None
    return value
