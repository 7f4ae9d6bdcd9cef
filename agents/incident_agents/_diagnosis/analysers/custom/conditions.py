"""Custom resources whose status reports that they have failed or are stuck."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from itertools import islice

from incident_agents._diagnosis.analysers.custom.echoes import find_matching_log_line
from incident_agents._diagnosis.analysers.custom.retired_labels import find_retired_label_selectors
from incident_agents._diagnosis.analysers.custom.unreconciled import find_unreconciled
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.custom_resources.reconcile_errors import (
    ReconcileError,
    find_errors_of_uncollected,
    find_reconcile_errors,
)
from incident_agents._diagnosis.custom_resources.relations import (
    RUN,
    find_alert_for,
    find_owner,
    find_relations,
    get_resources,
    provisions_nodes,
)
from incident_agents._diagnosis.custom_resources.status_problems import (
    StatusProblem,
    find_status_problems,
    unwrap_error,
)
from incident_agents._diagnosis.finding import Finding, Question, build_object_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.impact import is_affected
from incident_agents._diagnosis.topology.controllers import AUTOSCALER, find_controllers, find_resource_controllers
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import parse_config_addresses
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="custom resources",
    causes={Cause.CUSTOM_RESOURCE_FAILED, Cause.HPA_CANNOT_SCALE, Cause.TLS_CERTIFICATE_INVALID},
)

_STUCK_AFTER = timedelta(minutes=15)
"""A resource that is still progressing after this long is considered stuck."""
_MAX_FAILURE_AGE = timedelta(days=1)
_MIN_FAILED_RUNS = 3
"""The number of failed runs needed to consider a whole series failing."""
_MAX_DEPTH = 4
"""The longest dependency chain followed between custom resources."""
_MAX_RESOURCES = 200
"""The maximum number of failed resources to analyse."""
_MAX_SUMMARY_MESSAGES = 2
"""The maximum number of status messages in a summary."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failed custom resource. Failed children are merged into their owner's finding."""
    failed = _find_failed_resources(case)
    for root, objects in group_by(failed.values(), lambda obj: _find_failed_root(case, obj, failed)).items():
        yield _build_finding(case, failed[root], objects, failed)
    for (kind, namespace, name), errors in find_errors_of_uncollected(case).items():
        yield _build_log_only_finding(kind, namespace, name, errors)
    yield from (finding for finding in find_unreconciled(case) if not finding.affected & failed.keys())
    yield from find_retired_label_selectors(case)


def _build_log_only_finding(kind: str, namespace: str, name: str, errors: Sequence[ReconcileError]) -> Finding:
    """Build the finding for a resource that was not collected and appears only in its controller's log."""
    message = unwrap_error(errors[0].error)
    obj: Object = {**tools.get_type_meta(kind), "metadata": {"name": name, "namespace": namespace}}
    return Finding(
        Cause.CUSTOM_RESOURCE_FAILED,
        build_target_ref(obj),
        estimate(Basis.INTERPRETED, len(errors) > 1, gaps=len(errors) == 1),
        f"{kind} {name} failed to reconcile: {message}",
        tuple(error.citation for error in errors[:3]),
        {"reason": message} | tools.build_remedy_facts(obj, message, final=False),
        frozenset({reference(obj)}),
    )


@cached_per_case
def _find_failed_resources(case: Case) -> dict[str, Object]:
    """Return custom resources that report a problem, keyed by reference, excluding superseded runs and revisions."""
    candidates = (
        (ref, obj)
        for ref, obj in get_resources(case).items()
        if _collect_problems(case, obj) and not _has_later_run(case, obj)
    )
    return dict(
        islice(((ref, obj) for ref, obj in candidates if not _is_superseded_revision(case, obj)), _MAX_RESOURCES)
    )


def _is_superseded_revision(case: Case, obj: Object) -> bool:
    """Return True for a Knative Revision if a later one is ready.

    A resource that still routes traffic to the old Revision reports its own failure. Revisions are numbered:
    https://knative.dev/docs/serving/revisions/
    """
    name, _, number = fields.name(obj).rpartition("-")
    if fields.text(obj, "kind") != "Revision" or not number.isdecimal():
        return False
    return int(number) < _index_ready_revisions(case).get((fields.namespace(obj), name), 0)


@cached_per_case
def _index_ready_revisions(case: Case) -> dict[tuple[str, str], int]:
    """Return the highest ready Revision number for each namespace and base name."""
    newest: dict[tuple[str, str], int] = {}
    for obj in get_resources(case).values():
        name, _, number = fields.name(obj).rpartition("-")
        if fields.text(obj, "kind") == "Revision" and number.isdecimal() and _is_ready(obj):
            series = fields.namespace(obj), name
            newest[series] = max(newest.get(series, 0), int(number))
    return newest


def _is_ready(obj: Object) -> bool:
    return fields.condition(obj, "Ready").get("status") == "True"


@cached_per_case
def _collect_problems(case: Case, obj: Object) -> Sequence[tuple[StatusProblem, Citation]]:
    """Return the resource's problems from its status and controller log, falling back to recent Warning events."""
    problems = [
        problem
        for problem in find_status_problems(obj)
        if not problem.undecided or case.now - (problem.since or case.now) > _STUCK_AFTER
    ]
    created_at = fields.created(obj)
    stuck = [
        problem
        for problem in problems
        if problem.in_progress
        and (
            _is_resource_only_case(case) or ((since := problem.since or created_at) and case.now - since > _STUCK_AFTER)
        )
    ]
    errors = find_reconcile_errors(case, obj)
    logged = [(StatusProblem(unwrap_error(problem.error), "", "", None, False), problem.citation) for problem in errors]
    warnings = [
        (
            StatusProblem(unwrap_error(fields.text(e, "message")), fields.text(e, "reason"), "", None, False),
            citing.cite_event(e),
        )
        for e in [e for e in case.events(obj) if e.get("type") == "Warning"][:1]
    ]
    if failures := [problem for problem in problems if not problem.in_progress] or stuck:
        return [
            *logged,
            *find_matching_log_line(case, obj, failures),
            *((problem, citing.cite_object(obj, problem.path)) for problem in failures),
            *warnings,
        ]
    if logged and any(problem.is_recent for problem in errors):
        return logged
    return [] if problems else warnings


def _is_resource_only_case(case: Case) -> bool:
    """Return True if no pods were collected, or a paste has no unhealthy pods, so custom resources are the subject."""
    return not case.evidence.list_objects(kinds.POD) or (case.evidence.pasted and not case.unhealthy_pods)


def _find_failed_root(case: Case, obj: Object, failed: dict[str, Object]) -> str:
    root = find_owner(case, obj)
    return reference(root) if root is not None and reference(root) in failed else reference(obj)


def _has_later_run(case: Case, obj: Object) -> bool:
    """Return True if a later run of the same backup, analysis or pipeline supersedes this one."""
    created_at, runs = fields.created(obj), _summarise_runs(case).get(_get_series_key(obj))
    if created_at is None or runs is None or _get_series_key(obj)[2] == fields.name(obj):
        return False
    # If most runs have failed, a later run that is still in progress does not indicate recovery.
    return created_at < runs.latest_finished or (created_at < runs.latest and not runs.mostly_failed)


@dataclass(frozen=True, slots=True)
class _RunSummary:
    """The creation times of a series' latest run and latest finished run, and whether most runs failed."""

    latest: datetime
    latest_finished: datetime
    mostly_failed: bool


@cached_per_case
def _summarise_runs(case: Case) -> dict[tuple[str, str, str], _RunSummary]:
    """Summarise every series of runs in a single pass, because there may be thousands of runs."""
    summaries = {}
    for series, runs in group_by(get_resources(case).values(), _get_series_key).items():
        starts = [(at, fields.text(run, "status", "phase")) for run in runs if (at := fields.created(run)) is not None]
        finished = [at for at, phase in starts if phase not in ("Running", "Pending")]
        if starts:
            mostly_failed = sum(bool(find_status_problems(run)) for run in runs) >= max(_MIN_FAILED_RUNS, len(runs) / 2)
            summaries[series] = _RunSummary(max(starts)[0], max(finished, default=_NEVER), mostly_failed)
    return summaries


_NEVER = datetime.min.replace(tzinfo=UTC)


def _get_series_key(obj: Object) -> tuple[str, str, str]:
    """Return the kind, namespace and name without the per-run suffix."""
    return fields.text(obj, "kind"), fields.namespace(obj), RUN.sub("", fields.name(obj))


def _build_finding(case: Case, root: Object, objects: Sequence[Object], failed: dict[str, Object]) -> Finding:
    """Build one finding for the status problems of a custom resource and its related objects."""
    problems = [pair for obj in sorted(objects, key=lambda o: o is root) for pair in _collect_problems(case, obj)]
    problems.sort(key=lambda pair: (pair[0].summary, not pair[0].is_known_error))
    distinct = _deduplicate([remark for remark, _ in problems])
    relations = find_relations(case, root)
    # A generic "not ready" status may be caused by the workloads that the resource manages.
    is_generic = all(remark.summary for remark in distinct) or fields.text(root, "kind") == kinds.API_SERVICE.kind
    affected = _find_affected_resources(case, reference(root), failed)
    waits_for = [ref for ref in _find_failed_dependencies(case, root) if ref != reference(root)]
    combined_text = " ".join(f"{remark.reason}: {remark.message}" for remark, _ in problems)
    full_text = " ".join(remark.full_message for remark, _ in problems)
    final = any(remark.final for remark, _ in problems)
    state = "has stopped retrying" if final else "is ready, but reports" if _is_ready(root) else "is not ready"
    confidence = _score_confidence(case, affected, [remark for remark, _ in problems])
    finding = build_object_finding(
        _choose_cause(root),
        root,
        confidence=min(confidence, estimate(Basis.INTERPRETED, gaps=1))
        if case.evidence.pasted and is_generic and _has_specific_failure(case)
        else confidence,
        summary=Summary(
            f"{fields.text(root, 'kind')} {fields.name(root)} {state}",
            "; ".join(_format_problem(remark) for remark in distinct[:_MAX_SUMMARY_MESSAGES]),
        ),
        evidence=list(dict.fromkeys(cited for _, cited in problems))[:6],
        facts={"reason": distinct[0].message or distinct[0].reason}
        | tools.build_remedy_facts(root, combined_text, final=final, full_message=full_text)
        | _get_host_fact(root),
        affected=(
            *(workload for obj in affected for workload in find_relations(case, obj).workloads),
            *(ref for ref in relations.referenced if ref.startswith(("Service/", "Ingress/"))),
            *relations.claims,
            *_find_missing_services(case, root),
            # Pending pods depend on the node autoscaler, which depends on this resource.
            *(find_controllers(case, AUTOSCALER) if provisions_nodes(root) else ()),
        ),
    )
    children = (
        *relations.managed,
        *(w for w in case.workloads if any(fields.name(pod) in combined_text for pod in w.pods)),
    )
    unhealthy = (
        w.ref
        for w in (*find_resource_controllers(case, root), *_find_referenced_backends(case, root))
        if case.list_unhealthy_pods(w)
    )
    # A failed Flux health check lists the workloads that it waited for.
    awaited = (w.ref for w in case.workloads if f"{w.ref} status: " in f"{combined_text} {full_text}")
    dependencies = frozenset((*waits_for, *awaited, *(w.ref for w in children if is_generic), *unhealthy))
    return replace(finding, depends_on=dependencies)


@cached_per_case
def _has_specific_failure(case: Case) -> bool:
    """Return True if any failed resource reports a specific reason. kubectl tables usually show only the state."""
    return any(
        not remark.summary
        for obj in _find_failed_resources(case).values()
        for remark, _ in _collect_problems(case, obj)
    )


def _find_referenced_backends(case: Case, obj: Object) -> Iterator[Workload]:
    """Yield the workloads behind the Service addresses in the resource's spec."""
    for address in parse_config_addresses(str(fields.mapping(obj, "spec"))):
        backend = find_service_backend(case, case.service_at(address, fields.namespace(obj)))
        if backend is not None:
            yield backend


def _choose_cause(obj: Object) -> Cause:
    if fields.text(obj, "kind") == "Certificate":
        return Cause.TLS_CERTIFICATE_INVALID
    return Cause.HPA_CANNOT_SCALE if fields.mapping(obj, "spec", "scaleTargetRef") else Cause.CUSTOM_RESOURCE_FAILED


def _find_affected_resources(case: Case, ref: str, failed: dict[str, Object]) -> list[Object]:
    """Return the resource and the failed custom resources that depend on it, directly or transitively."""
    affected = {ref: failed[ref]}
    for _ in range(_MAX_DEPTH):
        dependents = {
            r: o
            for r, o in failed.items()
            if r not in affected and _find_failed_dependencies(case, o) & affected.keys()
        }
        if not dependents:
            break
        affected |= dependents
    return list(affected.values())


@cached_per_case
def _find_failed_dependencies(case: Case, obj: Object) -> set[str]:
    """Return references to the failed resources named in the object's spec or status messages.

    Example message: ``required MachineConfigPool worker is not ready``.
    """
    failed, messages = (
        _find_failed_resources(case),
        " ".join(remark.message for remark, _ in _collect_problems(case, obj)),
    )
    mentioned = (
        ref for ref, other in failed.items() if f"{fields.text(other, 'kind')} {fields.name(other)} " in messages
    )
    return {*mentioned, *(find_relations(case, obj).referenced & failed.keys())}


def _format_problem(remark: StatusProblem) -> str:
    omit_suffix = remark.reason.lower() in remark.message.lower() or not remark.message
    return remark.message or remark.reason if omit_suffix else f"{remark.message} ({remark.reason})"


def _deduplicate(problems: Sequence[StatusProblem]) -> list[StatusProblem]:
    distinct: list[StatusProblem] = []
    for remark in problems:
        if not any(remark.message in other.message or other.message in remark.message for other in distinct):
            distinct.append(remark)
    return distinct or list(problems[:1])


def _get_host_fact(obj: Object) -> dict[str, str]:
    hosts = fields.get_strings(obj, "spec", "dnsNames") if fields.text(obj, "kind") == "Certificate" else []
    return {"host": hosts[0]} if hosts else {}


def _score_confidence(case: Case, affected: Sequence[Object], problems: Sequence[StatusProblem]) -> int:
    """Score a custom resource's failure by its impact: alerts, affected workloads or none."""
    owners = (find_owner(case, obj) for obj in affected)
    if any(obj is not None and find_alert_for(case, obj) is not None for obj in (*affected, *owners)):
        return estimate(Basis.REPORTED, "alert")
    if any(is_affected(case, workload) for obj in affected for workload in find_relations(case, obj).workloads):
        return estimate(Basis.OBSERVED, "affected object")
    if _is_resource_only_case(case):
        return estimate(Basis.OBSERVED, "affected object")
    if any(_find_missing_services(case, obj) for obj in affected):
        return estimate(Basis.OBSERVED, "affected object")
    definite = [remark for remark in problems if not remark.in_progress or remark.is_known_error]
    if definite and any(_are_pods_only_unready(case, obj) for obj in affected):
        return estimate(Basis.OBSERVED, "affected object")
    since = min((remark.since for remark in definite if remark.since is not None), default=case.now)
    quiet = not case.alerts and not case.unhealthy_pods
    return (
        estimate(Basis.INTERPRETED, gaps=1)
        if definite and quiet and case.now - since <= _MAX_FAILURE_AGE
        else estimate(Basis.OBSERVED, impact=False)
    )


def _find_missing_services(case: Case, obj: Object) -> list[str]:
    """Return references to missing Services that clients fail to reach and that start with the resource's name.

    Operators usually name Services after the custom resource.
    """
    namespace, prefix = fields.namespace(obj), f"{fields.name(obj)}-"
    addresses = (
        error.address
        for errors in case.connection_errors.values()
        for error in errors
        if error.address.host.startswith(prefix)
    )
    return sorted(
        {
            f"Service/{namespace}/{address.host.partition('.')[0]}"
            for address in addresses
            if not case.service_at(address, namespace)
        }
    )


def _are_pods_only_unready(case: Case, obj: Object) -> bool:
    """Return True if the only symptom of the resource's own pods is NotReady, which its status may explain."""
    workload = case.by_ref.get(reference(obj))
    reasons = {
        problem.reason
        for pod in (case.list_unhealthy_pods(workload) if workload is not None else ())
        for problem in pods.find_container_problems(pod)
    }
    return reasons == {"NotReady"}
