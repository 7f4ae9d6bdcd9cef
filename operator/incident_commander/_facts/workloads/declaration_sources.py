"""Where a workload's rollback declaration comes from, and what is wrong with it. Pure."""

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.way_back_facts import Declaration
from incident_commander._facts.workloads.declarations import find_invalid_value, read_declaration
from incident_commander.api.names import ANNOTATION_ROLLBACK

_MAX_QUOTE_LENGTH = 40


def is_inherited(workload: Object, namespace: Object | None) -> bool:
    """Return True if the workload gets its Namespace's default."""
    return read_declaration(workload) is Declaration.NONE and read_declaration(namespace) is not Declaration.NONE


def explain_invalid_value(workload: Object, namespace: Object | None) -> str:
    """Describe the invalid value that the workload gets, or return an empty string."""
    source, place = (namespace, "Namespace") if is_inherited(workload, namespace) else (workload, "workload")
    if (value := find_invalid_value(source)) is None:
        return ""
    return (
        f"the {place}'s annotation {ANNOTATION_ROLLBACK} is {value[:_MAX_QUOTE_LENGTH]!r}, which counts as ask; "
        "set it to safe, ask or never"
    )
