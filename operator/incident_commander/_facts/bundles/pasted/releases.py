"""Releases of Helm, as ``helm status``, ``helm list`` and ``helm history`` print them, as if they were objects.

https://github.com/helm/helm/blob/main/pkg/release/common/status.go has the states.
"""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.times import format_timestamp
from incident_commander._facts.bundles.pasted.tree import Node
from incident_commander._facts.logs.times import find_time
from incident_commander.api.kinds import HELM_CLI_RELEASE

RELEASE = HELM_CLI_RELEASE
_PENDING = "pending-"
_STALLED_AFTER = timedelta(minutes=15)
"""Well above Helm's default timeout of five minutes."""


def parse_status(root: Node, namespace: str, at: datetime) -> Object | None:
    """Parse ``helm status`` or ``helm upgrade`` output, or return None for other output."""
    if "LAST DEPLOYED" not in root:
        return None
    row = {key: root[key] for key in ("NAME", "NAMESPACE", "STATUS", "REVISION", "DESCRIPTION")}
    return _build_release(row | {"UPDATED": root["LAST DEPLOYED"]}, "", namespace, at)


def parse_rows(rows: Sequence[Mapping[str, str]], name: str, namespace: str, at: datetime) -> list[Object]:
    """Parse every row of ``helm list``, or the last row of ``helm history``."""
    history = "DESCRIPTION" in rows[0]
    return [
        _build_release(row, name, namespace, at) for row in (rows[-1:] if history else rows) if row.get("NAME", name)
    ]


def _build_release(row: Mapping[str, str], name: str, namespace: str, at: datetime) -> Object:
    state, description = row.get("STATUS", ""), row.get("DESCRIPTION", "")
    metadata: Object = {"name": row.get("NAME", name), "namespace": row.get("NAMESPACE") or namespace}
    status: Object = {"phase": state, "revision": row.get("REVISION", ""), "message": description}
    changed = _parse_time(row.get("UPDATED", ""))
    if changed is not None:
        metadata["creationTimestamp"] = format_timestamp(changed)
    if state.startswith(_PENDING) and changed is not None and at - changed > _STALLED_AFTER:
        message = (
            f"revision {status['revision']} is {state}: another operation (install/upgrade/rollback) is in progress"
        )
        status["conditions"] = [
            {
                "type": "Stalled",
                "status": "True",
                "reason": state,
                "message": message,
                "lastTransitionTime": format_timestamp(changed),
            }
        ]
    return RELEASE.body(metadata=metadata, status=status)


def _parse_time(text: str) -> datetime | None:
    """Parse a Helm timestamp, assuming UTC for the format ``Thu Nov 19 14:07:31 2020``."""
    try:
        return datetime.strptime(text, "%a %b %d %H:%M:%S %Y").replace(tzinfo=UTC)
    except ValueError:
        return find_time(text.encode("ascii", "replace"))
