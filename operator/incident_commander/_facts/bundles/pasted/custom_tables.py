"""Parsing of ``kubectl get`` rows for custom resources, whose columns vary by CRD.

Most show conditions by their types (``READY``, ``SYNCED``) with ``True`` or ``False``, and an error message:
https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#additional-printer-columns
"""

from collections.abc import Mapping

from incident_commander._core.ports import Object

_CONDITION_STATUSES = frozenset(("True", "False", "Unknown"))
_STATES = ("PHASE", "STATE", "STATUS", "HEALTH")
_PARTS = {"SYNC STATUS": "sync", "HEALTH STATUS": "health"}
"""Argo CD's status columns."""
_EMPTY_CELLS = frozenset(("", "<none>", "<unknown>"))


def infer_status(row: Mapping[str, str]) -> Object:
    """Infer a custom resource's status from its columns."""
    flags = {name: cell for name, cell in row.items() if cell in _CONDITION_STATUSES}
    texts = {name: cell for name, cell in row.items() if cell not in _CONDITION_STATUSES and cell not in _EMPTY_CELLS}
    state = next((texts[name] for name in _STATES if name in texts), "")
    message, reason = texts.get("MESSAGE", ""), texts.get("REASON", "")
    if " " in state and flags:
        message, state = message or state, ""
    status: Object = {
        "conditions": [{"type": _to_condition_type(name), "status": cell} for name, cell in flags.items()]
    }
    if status["conditions"]:
        main = next(
            (condition for condition in status["conditions"] if condition["type"] == "Ready"), status["conditions"][0]
        )
        column = next(name for name in flags if _to_condition_type(name) == main["type"])
        reason = reason or state or ("" if message else f"{column} is {main['status']}")
        main |= {"reason": reason, "message": message}
    elif state:
        status |= {"phase": state, "reason": reason, "message": message}
    status |= {part: {"status": texts[name]} for name, part in _PARTS.items() if name in texts}
    return {key: value for key, value in status.items() if value}


def infer_spec(row: Mapping[str, str]) -> Object:
    """Infer a custom resource's spec from the SUSPENDED column and KEDA's scale target columns."""
    spec: Object = {"suspend": True} if row.get("SUSPENDED") == "True" else {}
    if name := row.get("SCALETARGETNAME"):
        spec["scaleTargetRef"] = {"kind": row.get("SCALETARGETKIND", "").rpartition(".")[2], "name": name}
    return spec


def _to_condition_type(name: str) -> str:
    """Convert a column name such as ``READY`` to a condition type."""
    return "".join(word.capitalize() for word in name.replace("-", " ").split())
