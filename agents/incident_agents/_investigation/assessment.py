"""Decide from a row's own fields whether it is abnormal or changed, and which objects it is about. Pure."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from incident_agents._investigation.backends import Backend
from incident_commander._core.tables.cause.facts import Fit
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level, summarise
from incident_commander._facts.logs.errors import parse_http_status
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.rates import mask_variables
from incident_commander._facts.promql.queries import pod_pattern
from incident_commander._facts.text.phrases import format_duration
from incident_commander.api.investigation import RowState
from incident_commander.api.meta import Model

Row = Mapping[str, Any]
ErrorKey = tuple[str, str, str, str]

_MAX_CHANGE_LEAD, _MAX_CHANGE_LAG = timedelta(hours=1), timedelta(minutes=5)
_MAX_ERROR_LEAD = timedelta(minutes=15)
"""Allows for an alert rule's ``for``."""
_INSTALLATION_TIME = timedelta(seconds=30)
_WORKLOAD_KINDS = ("Deployment", "Rollout", "StatefulSet", "DaemonSet", "CronJob", "Job")
_WORKLOAD_LABELS = ("service", "service_name", "job", "app", "workload", "destination_workload")


class Assessment(Model):
    """A row's state with its reason, the objects that it is about, and their workload's readiness."""

    state: RowState
    finding: str
    objects: list[str]
    health: str = ""


@dataclass(frozen=True, slots=True)
class Context:
    """The facts against which rows are assessed. Without ``onsets``, times are not judged."""

    refs: Collection[str]
    now: datetime | None = None
    onsets: Sequence[datetime] = ()
    """When each symptom began."""
    installed_at: datetime | None = None
    """When the oldest affected workload was created. What came with it is not a change."""
    readiness: Mapping[str, str] = field(default_factory=dict)
    """The status of each workload."""
    fits: Mapping[ErrorKey, Fit] = field(default_factory=dict)
    """Whether each error that the engine has read belongs to the failure."""
    backends: Sequence[Backend] = ()


def assess_row(row: Row, context: Context) -> Assessment:
    """Return a row's recorded assessment, or else compute it. Raises pydantic's ``ValidationError``."""
    if "assessment" in row:
        return Assessment.model_validate(row["assessment"])
    state, finding = _classify(row, context)
    if context.now and (at := _get_time(row)) and not _is_lower_bound(row):
        finding += f", {format_duration(context.now - at)} ago"
    objects = list(
        dict.fromkeys(
            ref for subject in _iter_subjects(row, context.refs) for ref in list_with_owners(subject, context.refs)
        )
    )
    workload = next((ref for ref in objects if ref in context.readiness and "status" not in row), None)
    health = f"{_get_name(workload)}: {context.readiness[workload]}" if workload else ""
    if state is RowState.ABNORMAL and "text" in row:  # A dependency that hangs or is gone logs nothing itself.
        named = [ref for backend in context.backends if backend.is_named(row["text"], objects) for ref in backend.refs]
        objects = list(dict.fromkeys([*objects, *named]))
    return Assessment(state=state, finding=finding, objects=objects, health=health)


def list_with_owners(ref: str, refs: Collection[str]) -> list[str]:
    """Return the object and, for a pod or ReplicaSet, its workloads. Names decide, since the pod may be deleted."""
    kind, name = _get_kind(ref), _get_name(ref)
    if kind not in ("Pod", "ReplicaSet"):
        return [ref]
    pod = name if kind == "Pod" else f"{name}-xxxxx"
    candidates = (other for other in refs if other.startswith(_WORKLOAD_KINDS) and _get_name(other)[:30] in pod)
    owners = [other for other in candidates if re.fullmatch(pod_pattern(_get_kind(other), _get_name(other)), pod)]
    # The pod of Job api-seed also fits the pattern of Deployment api.
    longest = max((len(_get_name(owner)) for owner in owners), default=0)
    return [ref, *(owner for owner in owners if len(_get_name(owner)) == longest or _get_kind(owner) == "CronJob")]


def identify_error(source: str, text: str, refs: Collection[str]) -> ErrorKey:
    """Return the workload, container, HTTP status and masked message of a line of ``pod/container``."""
    pod, _, container = source.partition("/")
    line = text.partition(" … ")[0]
    workload = list_with_owners(f"Pod/{pod}", refs)[-1]
    return workload, container, parse_http_status(line), mask_variables(extract_message(line))


def _classify(row: Row, context: Context) -> tuple[RowState, str]:
    if row.get("reported"):
        return RowState.NEUTRAL, "reported by a user"
    if "symptom" in row:
        return RowState.ABNORMAL, "present symptom"
    if "healthy" in row:
        return (RowState.NEUTRAL, "healthy") if row["healthy"] else (RowState.ABNORMAL, "unhealthy")
    if row.get("ready"):
        return RowState.NEUTRAL, "not seen to serve"
    if "text" in row or "reason" in row or row.get("errors"):
        return _classify_problem(row, context)
    if "change" in row:
        return _classify_change(row, context)
    if row.get("significant"):
        return RowState.CHANGED, "changed at the onset"
    return RowState.NEUTRAL, "not assessed"


def _classify_problem(row: Row, context: Context) -> tuple[RowState, str]:
    if "errors" in row:
        problem = "failed spans"
    elif row.get("partOf"):
        problem = f"part of a {row['partOf']}"
    elif "type" in row:
        problem = "warning" if row["type"] == "Warning" else ""
    else:
        summary = summarise([str(row.get("text", row.get("message")))])
        level = max((template.level for template in summary.templates), default=Level.UNKNOWN)
        problem = "warning" if level is Level.WARN else "error" if level > Level.WARN or summary.failures else ""
    if not problem:
        return RowState.NEUTRAL, "no error or warning"
    error = identify_error(str(row.get("source")), str(row.get("text")), context.readiness)
    if context.fits.get(error) is Fit.BACKGROUND:
        return RowState.NEUTRAL, f"chronic {problem}"
    if (at := _get_time(row)) is None:
        return RowState.ABNORMAL, f"{problem}, time unknown"
    if context.onsets and at < max(context.onsets) - _MAX_ERROR_LEAD:
        return RowState.NEUTRAL, f"{problem} {'possibly ' if _is_lower_bound(row) else ''}from before the onset"
    return RowState.ABNORMAL, problem


def _classify_change(row: Row, context: Context) -> tuple[RowState, str]:
    if not row["change"] or row.get("significant") is False:
        return RowState.NEUTRAL, "no relevant change"
    at = _get_time(row)
    if at and context.installed_at and at <= context.installed_at + _INSTALLATION_TIME and not row.get("edit"):
        return RowState.NEUTRAL, "part of the initial state"
    if at is None or not context.onsets:
        return RowState.CHANGED, "changed"
    if any(-_MAX_CHANGE_LAG <= onset - at <= _MAX_CHANGE_LEAD for onset in context.onsets):
        return RowState.CHANGED, "changed near the onset"
    return RowState.NEUTRAL, f"changed {'after' if at > min(context.onsets) else 'long before'} the onset"


def _iter_subjects(row: Row, refs: Collection[str]) -> Iterator[str]:
    """Yield the objects that a row describes, without those that an application's message only names."""
    names: list[tuple[str, Collection[str]]] = []
    if row.get("object"):
        yield str(row["object"])
    labels = dict(re.findall(r"(\w+)=([^,}]+)", str(row.get("series", ""))))
    if pod := str(row.get("source")).partition("/")[0] if "text" in row else labels.get("pod"):
        yield next((ref for ref in refs if ref.startswith("Pod/") and ref.endswith(f"/{pod}")), f"Pod/{pod}")
    elif "operation" in row:
        names = [(str(row.get(key)).partition(".")[0], _WORKLOAD_KINDS) for key in ("source", "peer")]
    elif labels:
        for label, value in labels.items():
            kinds = _WORKLOAD_KINDS if label in _WORKLOAD_LABELS else ()
            names.append((value, (label.removesuffix("_name"), *kinds)))
    elif "reason" in row:  # Kubernetes reports a faulty claim, ConfigMap or quota on the object that needs it.
        for kind, name in re.findall(r'\b(?=(\w+):? "?(?:[\w-]+/)?([\w.-]*\w))', str(row.get("message"))):
            names.append((name, ("ResourceQuota" if kind == "quota" else kind,)))
    for name, wanted in names:
        yield from (r for r in refs if r.endswith(f"/{name}") and _get_kind(r).lower() in map(str.lower, wanted))


def _get_time(row: Row) -> datetime | None:
    """Return the time of a row's change or latest occurrence."""
    keys = ("changedAt", "time") if "change" in row and not row.get("errors") else ("time", "last")
    return fields.parse_moment(next((str(row[key]) for key in keys if key in row), "").removeprefix("after "))


def _is_lower_bound(row: Row) -> bool:
    return str(row.get("time", row.get("last"))).startswith("after ")


def _get_kind(ref: str) -> str:
    return ref.partition("/")[0]


def _get_name(ref: str) -> str:
    return ref.rpartition("/")[2]
