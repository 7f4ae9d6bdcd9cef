"""The presets: the recommended chart values and RemediationPolicy for each level of autonomy.

Presets exist only in the CLI, which writes them out as ordinary settings. Changing one never changes an installation.
"""

import enum
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from incident_commander.api.names import API_VERSION
from incident_commander.api.policy import DEFAULT_ACTIONS


class Preset(enum.StrEnum):
    """A level of autonomy."""

    OBSERVE = "observe"
    APPROVE = "approve"
    AUTO = "auto"


class Setting(NamedTuple):
    """A chart value or a field of a policy's spec, by its dotted path."""

    path: str
    value: object
    comment: str
    requires: tuple[str, ...] = ()
    """The chart values without which this switch must stay off."""


_ACTIONS_WITHOUT_PERMISSIONS = ("Escalate", "GitOpsProposal")
_PROMETHEUS, _ALERTMANAGER = "prometheus.url", "notifications.alertmanagerUrl"


def list_chart_settings(preset: Preset, all_actions: Iterable[str]) -> list[Setting]:
    """Return the preset's chart values. Approve and auto share them, and differ only in the policy."""
    can_write = preset is not Preset.OBSERVE
    enabled = (*DEFAULT_ACTIONS, *_ACTIONS_WITHOUT_PERMISSIONS)
    return [
        Setting("detector.enabled", True, "Report failing pods without waiting for an alert.", (_ALERTMANAGER,)),
        Setting(
            "detector.releaseAnalysis",
            True,
            "Judge each release by its errors and latency, and each worker by its queue.",
            (_ALERTMANAGER, _PROMETHEUS),
        ),
        Setting(
            "detector.changeAnalysis",
            True,
            "Also judge other changes, such as an edited Service.",
            (_ALERTMANAGER, _PROMETHEUS),
        ),
        Setting("scanner.enabled", True, "Forecast what will run out, in all namespaces.", (_PROMETHEUS,)),
        Setting("changes.enabled", True, "Record changes for a day, so that a harmful one can be found and reverted."),
        Setting("gateway.readConfigMaps", True, "Let the gateway read ConfigMaps to find the consumer of a queue."),
        Setting("executor.readOnly", not can_write, "If true, no component has permission to write to a workload."),
        Setting(
            "executor.revertObjects",
            can_write,
            "Revert the creation or deletion of objects such as Services and NetworkPolicies, always with approval. "
            "This lets the executor create and delete them in labelled namespaces; see docs/reference/restores.md.",
        ),
        Setting("fixProposals.enabled", can_write, "Accept fixes from users with the ClusterRole incident-proposer."),
        Setting(
            "actions",
            {action: action in enabled for action in sorted(map(str, all_actions))},
            "The actions that can be planned. One runs only where a RemediationPolicy also lists it.",
        ),
    ]


def build_policy(preset: Preset, name: str, namespaces: Sequence[str]) -> dict[str, Any]:
    """Return the preset's RemediationPolicy as a manifest. Every other field has its default."""
    spec = {"mode": preset.title(), "match": {"namespaces": list(namespaces)}}
    return {"apiVersion": API_VERSION, "kind": "RemediationPolicy", "metadata": {"name": name}, "spec": spec}


def nest_settings(settings: Iterable[Setting]) -> dict[str, Any]:
    """Return the settings as nested mappings."""
    tree: dict[str, Any] = {}
    for setting in settings:
        set_path(tree, setting.path, setting.value)
    return tree


def set_path(tree: dict[str, Any], path: str, value: object) -> None:
    """Set a value by its dotted path."""
    *parents, key = path.split(".")
    for parent in parents:
        tree = tree.setdefault(parent, {})
    tree[key] = value
