"""Apply the approval rules to the parts of a Helm rollback that only the lent account can see. Pure.

A message names objects and the keys of their data, but never a value or anything inside one.
"""

import base64
from collections.abc import Iterator, Sequence

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.way_back_facts import Declaration
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.storage import list_stateful_services
from incident_commander._facts.workloads.declarations import BARRIERS, read_declaration, resolve_declaration
from incident_commander._fixes.actions.write import get_address
from incident_commander._fixes.helm.objects import Effect, ReleaseObject
from incident_commander._fixes.helm.refusals import HookRun
from incident_commander._fixes.planning.approval.sensitive_edits import iter_edited_settings, iter_sensitive_edits
from incident_commander._fixes.planning.approval.writes import read_template
from incident_commander.api import kinds
from incident_commander.api.plan import Plan

_SETTINGS = (kinds.SECRET, kinds.CONFIG_MAP)
_COVERED_BY_SAFE = (*_SETTINGS, kinds.SERVICE, kinds.INGRESS, kinds.HTTP_ROUTE, kinds.CRON_JOB)


def list_vetoes(plan: Plan, objects: Sequence[ReleaseObject], hooks: Sequence[HookRun], live: Objects) -> list[str]:
    """Return what an approver must have seen, and the plan cannot have shown. ``live`` is the namespace's objects."""
    vetoes = [f"it runs the hook {obj}" for _, obj in hooks]
    for obj in (obj for obj in objects if obj.effect is not Effect.NONE):
        vetoes += [f"it discards a later edit of {obj}"] if obj.edited else []
        vetoes += (
            [f"{obj} is declared ask"] if _is_unplanned(plan, obj) and read_declaration(obj.live) in BARRIERS else []
        )
        vetoes += _iter_sensitive_changes(obj, live) if _is_unplanned(plan, obj) else ()
    return vetoes


def list_uncovered_writes(plan: Plan, objects: Sequence[ReleaseObject], namespace: Object | None) -> list[str]:
    """Return the writes that neither the plan's proof nor its declaration covers."""
    planned = [obj.live or {} for obj in objects if not _is_unplanned(plan, obj)]
    is_declared = all(resolve_declaration(workload, namespace) is Declaration.SAFE for workload in planned)
    others = (obj.live for obj in objects if obj.live and _is_unplanned(plan, obj))
    private = {source for w in planned for source in get_sources(w)} - {s for obj in others for s in get_sources(obj)}
    uncovered = []
    for obj in (obj for obj in objects if obj.effect is not Effect.NONE):
        at = obj.address
        if obj.effect is not Effect.PATCH:
            uncovered.append(f"it {'creates' if obj.effect is Effect.CREATE else 'deletes'} {obj}")
        elif not _is_unplanned(plan, obj):
            uncovered += [f"it scales {obj} down or from zero"] if _changes_capacity(obj) else []
        elif not (at.kind in _COVERED_BY_SAFE if is_declared else (at.kind, at.name) in private):
            uncovered.append(f"it also changes {obj}")
    return uncovered


def _is_unplanned(plan: Plan, obj: ReleaseObject) -> bool:
    return all(get_address(step.target) != obj.address for step in plan.steps)


def _changes_capacity(obj: ReleaseObject) -> bool:
    before, after = (fields.integer(side, "spec", "replicas") for side in (obj.live, obj.result))
    return before is not None and after is not None and before != after and not 0 < before < after


def _iter_sensitive_changes(obj: ReleaseObject, live: Objects) -> Iterator[str]:
    if obj.address.kind not in _SETTINGS:
        old, new = read_template(obj.result), read_template(obj.live)
        yield from {f"the upgrade changed {what} in {obj}": None for what in _iter_categories(old, new, live)}
        return
    old, new = (_read_data(obj.address.kind, side) for side in (obj.result, obj.live))
    for key in sorted(key for key in old | new if old.get(key) != new.get(key)):
        categories = _iter_categories({key: old.get(key)}, {key: new.get(key)}, live)
        if what := next(categories, _describe_opaque(old.get(key), new.get(key))):
            yield f"the upgrade changed {what} in {obj} (key {key})"


def _iter_categories(old: Object, new: Object, live: Objects) -> Iterator[str]:
    services, stateful = live[kinds.SERVICE.resource], list_stateful_services(live)
    yield from (category for category, _ in iter_sensitive_edits(old, new, services))
    if any(change.switches_store(services, stateful) for change in iter_edited_settings(old, new)):
        yield "the address of a Service with data"


def _describe_opaque(*values: str | None) -> str:
    """Keys and certificates are credentials under any name."""
    is_opaque = any("-----BEGIN " in value or "\N{REPLACEMENT CHARACTER}" in value for value in values if value)
    return "a key, certificate or binary file" if is_opaque else ""


def _read_data(kind: kinds.Kind, obj: Object | None) -> dict[str, str]:
    encoded = fields.strings(obj, "data" if kind == kinds.SECRET else "binaryData")
    decoded = {key: base64.b64decode(value).decode(errors="replace") for key, value in encoded.items()}
    return {**fields.strings(obj, "data"), **decoded}
