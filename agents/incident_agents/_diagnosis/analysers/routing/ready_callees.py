"""Clients fail or become unready while their dependency stays ready but was just changed or may be hung."""

import re
from collections.abc import Iterator
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, add_rollback_advice, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.callees import ChangedCallee, changed_callees, unchanged_callees
from incident_agents._diagnosis.symptoms.failure_rate import Failure, find_downstream_failure, measure_failures
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents._diagnosis.topology.callers import known_services
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload, describe_parts
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="recent changes",
    causes={Cause.CRASH_AFTER_ROLLOUT, Cause.CONFIGURATION_CHANGED, Cause.APP_NOT_ANSWERING},
    needs=Needs(),
)

_READINESS_5XX = re.compile(r"Readiness probe failed.*statuscode: 5\d\d")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per failing caller and suspect callee. Without log evidence it is marked as a coincidence."""
    yield from _suspect_changed_callees(case)
    for caller in case.workloads if not case.evidence.logs else ():
        yield from _suspect_sole_callee(case, caller)


def _suspect_sole_callee(case: Case, caller: Workload) -> Iterator[Finding]:
    """Suspect the only dependency of a caller whose readiness probe returns 5xx, since the caller is not hung."""
    callees = unchanged_callees(case, caller)
    events = (event for pod in case.list_unhealthy_pods(caller) for event in case.events(pod, "Unhealthy"))
    probe_failure = next(
        (candidate for candidate in events if _READINESS_5XX.search(fields.text(candidate, "message"))), None
    )
    if len(callees) == 1 and probe_failure is not None:
        finding = build_workload_finding(
            Cause.APP_NOT_ANSWERING,
            callees[0],
            confidence=estimate(Basis.INTERPRETED, "sole dependency"),
            summary=(
                f"{callees[0].ref} is ready, but may be the reason that {caller.short_ref} reports itself unhealthy"
            ),
            evidence=[citing.cite_event(probe_failure)],
            facts={"remedy": f"Check the logs of {caller.name} and {callees[0].name} to see which one fails."},
        )
        yield replace(finding, coincides=True)


def _suspect_changed_callees(case: Case) -> Iterator[Finding]:
    """Yield findings for callees that changed just before their caller began to fail.

    If the caller is still ready, the finding is a last resort unless the caller logs errors about the edited callee.
    """
    for suspect in changed_callees(case):
        caller, callee, change = suspect
        caller_ready = not case.list_unhealthy_pods(caller)
        is_rollout = change.edit is None and change.secret is None
        if caller_ready and is_rollout and measure_failures(case, callee) is not None:
            continue  # regressions.py reports the callee's own failures
        error = next(_find_related_errors(case, suspect), None)
        change_text, citation, facts = _describe_change(suspect)
        is_downstream = callee.ref in transitive_callees(build_call_graph(case), caller.ref)
        caller_text = (
            f"its caller {caller.short_ref}"
            if is_downstream
            else f"{caller.short_ref}, whose database it may write to,"
        )
        weak = caller_ready and not (error and change.edit and callee.ref in build_call_graph(case)[caller.ref])
        quoted = error or find_downstream_failure(case, caller)
        finding = build_workload_finding(
            Cause.CRASH_AFTER_ROLLOUT if is_rollout else Cause.CONFIGURATION_CHANGED,
            callee,
            confidence=estimate(Basis.CIRCUMSTANTIAL, not weak, timing=True, alternatives=weak)
            if caller_ready
            else _rate_unready_caller(case, has_errors=error is not None),
            summary=f"{callee.ref} is ready, but {caller_text} has been failing since {change_text} at "
            f"{change.at:%H:%M:%S} UTC" + (quoted.after(caller, 200) if quoted else ""),
            evidence=[quoted.citation, citation] if quoted else [citation],
            facts={"avoid": f"restarting {caller.name}: it would get the same responses"} | facts,
            affected=[caller, *case.list_unhealthy_pods(caller)] if error and not weak else [],
        )
        if is_rollout:
            finding = _add_rollout_advice(finding, callee, manual=caller_ready)
        yield replace(finding, coincides=weak or error is None)


def _rate_unready_caller(case: Case, *, has_errors: bool) -> int:
    """Rate a changed callee. Without logs, it is as suspect as the caller."""
    return estimate(Basis.OBSERVED) if has_errors or not case.evidence.logs else estimate(Basis.CIRCUMSTANTIAL)


def _describe_change(suspect: ChangedCallee) -> tuple[str, Citation, dict[str, str]]:
    """Return the description, citation and facts of the callee's change."""
    caller, callee, (_, edit, secret) = suspect
    if edit is not None:
        citation = citing.cite_object(edit.config_map, f"metadata.managedFields[{edit.entry_index}].time")
        return (
            f"{get_tool_name(edit.author)} changed its ConfigMap {fields.name(edit.config_map)}",
            citation,
            edit.facts,
        )
    if secret is not None:
        name, manager = fields.name(secret[0]), get_tool_name(secret[1].author)
        remedy = Remedy(
            f"Give {caller.short_ref} the key or certificate that matches the new Secret {name}, and "
            f"restart it. Or restore that Secret, unless it had leaked, and restart {callee.name}.",
            target=caller.short_ref,
        )
        citation = citing.cite_object(secret[0], secret[1].path)
        return f"{manager} changed its Secret {name}", citation, {"changedBy": manager, "remedy": remedy}
    citation = citing.cite_object(callee.revisions[0].source, "metadata.creationTimestamp")
    return f"its latest rollout ({_describe_template_diff(callee)})", citation, {}


def _add_rollout_advice(finding: Finding, callee: Workload, *, manual: bool) -> Finding:
    """Add rollout advice. ``manual`` disables automatic rollback: with all pods ready, timing alone is not enough."""
    updated = replace(finding, facts={k: v for k, v in finding.facts.items() if not manual or k != "servedRevision"})
    advice = f"Check whether {callee.name} responds more slowly or differently since its rollout, and fix that."
    return (
        updated if updated.facts.keys() & {"remedy", "servedRevision"} else add_rollback_advice(updated, advice, callee)
    )


def _describe_template_diff(workload: Workload) -> str:
    names = [
        fields.text(container, "name")
        for container in fields.items(workload.revisions[0].template, "spec", "containers")
    ]
    variables = [variable for name in names for variable in workload.changed_variables(name)]
    parts = [part for name in names for part in workload.changed(name) if part != "env"]
    return describe_parts((*parts, *variables[:3])) or "containers unchanged"


def _find_related_errors(case: Case, suspect: ChangedCallee) -> Iterator[Failure]:
    """Yield the caller's errors that name a Service on the path to the callee.

    If the caller is unhealthy, the callee's own errors follow.
    """
    path_names = {suspect.callee.name}
    for service in known_services(case, suspect.caller).values():
        backend = find_service_backend(case, service)
        if backend is not None and suspect.callee.ref in {
            backend.ref,
            *transitive_callees(build_call_graph(case), backend.ref),
        }:
            path_names.add(fields.name(service))
    name_pattern = re.compile(
        rf"(?<![a-z0-9-])(?:{'|'.join(map(re.escape, sorted(path_names)))})(?![a-z0-9-])", re.IGNORECASE
    )
    unhealthy = case.list_unhealthy_pods(suspect.caller)
    for pod in unhealthy or suspect.caller.ready:
        errors = quote(case, pod, at_least=COMPLAINT)
        yield from (Failure(suspect.caller, citation) for citation in errors if name_pattern.search(citation.value))
    for pod in suspect.callee.ready if unhealthy else ():
        yield from (Failure(suspect.callee, citation) for citation in quote(case, pod, at_least=COMPLAINT))
