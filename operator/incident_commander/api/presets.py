"""The presets: the chart's actions and the recommended RemediationPolicy for each level of autonomy."""

import enum
from collections.abc import Sequence
from typing import Any

from incident_commander.api.names import API_VERSION


class Preset(enum.StrEnum):
    """A level of autonomy."""

    OBSERVE = "observe"
    APPROVE = "approve"
    AUTO = "auto"

    @property
    def can_write(self) -> bool:
        """Whether the chart grants write permissions and accepts proposed fixes."""
        return self is not Preset.OBSERVE


def build_policy(preset: Preset, name: str, namespaces: Sequence[str]) -> dict[str, Any]:
    """Return the preset's RemediationPolicy as a manifest. Every other field has its default."""
    spec = {"mode": preset.title(), "match": {"namespaces": list(namespaces)}}
    return {"apiVersion": API_VERSION, "kind": "RemediationPolicy", "metadata": {"name": name}, "spec": spec}


def set_path(tree: dict[str, Any], path: str, value: object) -> None:
    """Set a value by its dotted path."""
    *parents, key = path.split(".")
    for parent in parents:
        tree = tree.setdefault(parent, {})
    tree[key] = value
