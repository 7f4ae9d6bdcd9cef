"""The presets: the recommended chart values and RemediationPolicy for each level of autonomy.

Presets exist only in the CLI, which writes them out as ordinary settings. Changing one never changes an installation.
"""

import enum
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from incident_commander.api.names import API_VERSION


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


_SUPERVISED_ACTIONS = ("RunJob", "DeleteJob")
"""A Job's work and logs cannot be restored. A policy has one mode, so the preset ``auto`` leaves these out."""
ACTIONS = (
    "RollbackRollout",
    "AbortRollout",
    "RevertChange",
    "SetEnv",
    "RestartRollout",
    "EvictPod",
    "DeletePod",
    "SetResources",
    "ScaleWorkload",
    "PatchHPA",
    "SuspendJob",
    "PatchObject",
    "RevertAsApprover",
    "RollbackHelmRelease",
    *_SUPERVISED_ACTIONS,
)
"""The actions of the presets. The executor changes no node or volume, blocks no traffic and stops no schedule."""
_ACTIONS_WITHOUT_PERMISSIONS = ("Escalate", "GitOpsProposal")
_PROMETHEUS, _ALERTMANAGER = "prometheus.url", "notifications.alertmanagerUrl"


def list_chart_settings(preset: Preset, all_actions: Iterable[str]) -> list[Setting]:
    """Return the preset's chart values. Approve and auto share them, and differ only in the policy."""
    can_write = preset is not Preset.OBSERVE
    enabled = (*ACTIONS, *_ACTIONS_WITHOUT_PERMISSIONS)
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


def list_policy_settings(preset: Preset, namespaces: Sequence[str]) -> list[Setting]:
    """Return the fields of the preset's policy."""
    can_write = preset is not Preset.OBSERVE
    actions = [action for action in ACTIONS if preset is not Preset.AUTO or action not in _SUPERVISED_ACTIONS]
    settings = [
        Setting("mode", preset.title(), "Observe recommends fixes, Approve asks first, and Auto applies them."),
        Setting("match.namespaces", list(namespaces), ""),
        Setting("actions", actions, "No other action is allowed, including those of later versions."),
        Setting("detection", "Watch", "Report failing pods without waiting for an alert."),
        Setting("releaseAnalysis", "Enabled", "Report a change that raises errors or latency."),
        Setting("workers.detection", True, "Report a queue worker that falls behind."),
        Setting("prevention", "Approve" if can_write else "Observe", "The mode for acting on a forecast."),
        Setting("escalateSevereHarm", can_write, "Make an Incident Critical if severe harm is measured."),
        Setting("gitOps", "Propose", "Only recommend changes to what Argo CD or Flux manages; see docs/gitops.md."),
    ]
    if can_write:
        settings += [
            Setting(
                "safeFixes.enabled",
                True,
                "In mode Auto, apply a fix if the harm is serious, the cause fits and the way back is safe.",
            ),
            Setting(
                "safeFixes.waitSeconds",
                300,
                "If only timing points to the cause, page first, and apply it after this long without a response.",
            ),
        ]
    if preset is Preset.AUTO:
        settings += [
            Setting("userEdits", "RequireApproval", "Ask before reverting an edit that may protect something."),
            Setting("approval.forMeasuredHarm", False, "Set to true to ask before any rollback for errors or latency."),
        ]
    return settings


def build_policy(preset: Preset, name: str, namespaces: Sequence[str]) -> dict[str, Any]:
    """Return the preset's RemediationPolicy as a manifest."""
    spec = nest_settings(list_policy_settings(preset, namespaces))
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
