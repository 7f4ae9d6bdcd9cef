"""The rollback declaration that each workload gets, and what is wrong with it. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from incident_commander._core.tables.autonomy.way_back_facts import Declaration
from incident_commander._facts.redaction.trim import iter_annotations
from incident_commander._facts.workloads.declaration_sources import explain_invalid_value, is_inherited
from incident_commander._facts.workloads.declarations import resolve_declaration
from incident_commander._facts.workloads.situation import Situation
from incident_commander.api.names import ANNOTATION_ROLLBACK

_REMOVED_ANNOTATION = f"{ANNOTATION_ROLLBACK}-safe"


@dataclass(frozen=True, slots=True)
class DeclarationSummary:
    """A workload's value: safe, none, ask or never. ``source`` is None if nothing is declared."""

    value: str
    source: Literal["workload", "Namespace"] | None
    problems: Sequence[str] = ()


def summarise_declaration(situation: Situation) -> DeclarationSummary:
    """Return the value that the workload's next deployment gets unless it brings its own."""
    workload, namespace = situation.target, situation.namespace
    declaration, problems = resolve_declaration(workload, namespace), [explain_invalid_value(workload, namespace)]
    if any(key == _REMOVED_ANNOTATION for _, key, _ in iter_annotations(workload)):
        problems.append(
            f"the annotation {_REMOVED_ANNOTATION} has no effect any more: remove it, and set {ANNOTATION_ROLLBACK}: "
            "safe if the previous version works with whatever a deployment leaves behind"
        )
    source: Literal["workload", "Namespace"] = "Namespace" if is_inherited(workload, namespace) else "workload"
    return DeclarationSummary(
        str(declaration.name).lower(), None if declaration is Declaration.NONE else source, [*filter(None, problems)]
    )
