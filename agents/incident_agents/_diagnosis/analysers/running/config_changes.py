"""Pods started failing after a ConfigMap that they use was edited.

The ConfigMap's managedFields record the author and time. Ready pods are also reported if a database or broker rejects a
newly configured name, or if the edit was the last change before an alert.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents._diagnosis.analysers.running.outdated_configuration import find_stale_configuration
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.config_edits import ConfigEdit, find_config_edit
from incident_agents._diagnosis.symptoms.failure_rate import deepest_failure, measure_failures
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.symptoms.last_change import find_alert_after_change
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.symptoms.store_errors import NOT_THERE
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.changes.helm_upgrade import find_upgraded_release, format_rollback_command
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.planning.approval.invalid_edits import was_oom_killed
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="recent changes",
    causes={Cause.CONFIGURATION_CHANGED},
    needs=Needs(kinds=(kinds.CONFIG_MAP,)),
)

_MAX_QUOTE_LENGTH = 160


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload that fails after a ConfigMap edit or still runs with outdated
    configuration.
    """
    yield from find_stale_configuration(case)
    for workload in case.workloads:
        unhealthy = case.list_unhealthy_pods(workload)
        not_found = find_recent_matches(case, workload, NOT_THERE) if not detect_datastore(workload) else []
        edit = find_config_edit(workload)
        if edit is None or (was_oom_killed(unhealthy) and _has_memory_limit(unhealthy)):
            continue  # a higher memory limit keeps the edit, so the memory analyser's finding takes precedence
        if not unhealthy and not not_found:
            yield from _check_ready_pods(case, workload, edit)
            continue
        serving = [container.status for pod in workload.ready for container in pods.containers(pod)]
        starts = [fields.moment(status, "state", "running", "startedAt") for status in serving]
        older_pods_healthy = edit.read_at_startup and any(start is not None and start < edit.at for start in starts)
        keys = ", ".join(edit.keys)
        minutes = max(0, round((case.now - edit.at).total_seconds() / 60))
        name = fields.name(edit.config_map)
        changed = f"{keys} in ConfigMap {name}" if keys else f"ConfigMap {name}"
        match = NOT_THERE.match(not_found[-1][1]) if not_found else None
        detail = (
            f": {extract_message(match.string, _MAX_QUOTE_LENGTH, preferred=match.re)}" if match is not None else ""
        )
        yield build_workload_finding(
            Cause.CONFIGURATION_CHANGED,
            workload,
            unhealthy,
            confidence=estimate(Basis.INTERPRETED, keys, older_pods_healthy, not_found, timing=True, gaps=1),
            summary=(
                f"pods of {workload.ref} have been failing since {get_tool_name(edit.author)} changed {changed}, "
                f"{minutes} min "
                f"ago{detail}"
            ),
            evidence=[
                *(citing.cite_log(*entry) for entry in not_found[-1:]),
                *_cite_edit(edit),
            ],
            facts=edit.facts | _suggest_helm_rollback(workload, edit),
            affected=[reference(edit.config_map)],
        )


def _has_memory_limit(workload_pods: Sequence[Object]) -> bool:
    return any(
        fields.text(c.spec, "resources", "limits", "memory") for pod in workload_pods for c in pods.containers(pod)
    )


def _suggest_helm_rollback(workload: Workload, edit: ConfigEdit) -> dict[str, str]:
    release = find_upgraded_release(edit.config_map, workload.object, workload.revisions)
    if release is None:
        return {}
    command = format_rollback_command(release, workload.namespace)
    return {"remedy": f"Correct the values of Helm release {release}, or undo the upgrade: `{command}`"}


def _check_ready_pods(case: Case, workload: Workload, edit: ConfigEdit) -> Iterator[Finding]:
    """Yield a finding for ready pods started after the edit. Most applications read configuration only at startup."""
    starts = [fields.moment(pod, "status", "startTime") for pod in workload.ready]
    alert = find_alert_after_change(case, workload, edit.at)
    if not any(start is not None and start >= edit.at for start in starts):
        return
    if alert is None:
        yield from _check_logged_failures(case, workload, edit)
        return
    minutes = max(1, round((alert.starts_at - edit.at).total_seconds() / 60))
    affected = find_affected_workloads(case, workload)
    deepest = deepest_failure(case, [workload]) or deepest_failure(case, affected)
    errors = [deepest] if deepest is not None and get_level(deepest.citation.value) >= Level.ERROR else []
    detail = "".join(error.after(workload, _MAX_QUOTE_LENGTH) for error in errors)
    yield build_workload_finding(
        Cause.CONFIGURATION_CHANGED,
        workload,
        workload.ready,
        confidence=estimate(Basis.CIRCUMSTANTIAL, affected, timing=True, gaps=1),
        summary=f"{get_tool_name(edit.author)} changed ConfigMap {fields.name(edit.config_map)}, "
        f"pods of {workload.ref} started "
        f"with it, and alert {alert.name} began {minutes} min later{detail}",
        evidence=[*(error.citation for error in errors), *_cite_edit(edit), citing.cite_alert(alert)],
        facts=edit.facts,
        affected=[reference(edit.config_map), *affected],
    )


def _check_logged_failures(case: Case, workload: Workload, edit: ConfigEdit) -> Iterator[Finding]:
    """Yield a finding based only on logged failures, without an alert. Its confidence is too low to act on."""
    if (failures := measure_failures(case, workload)) is not None:
        finding = build_workload_finding(
            Cause.CONFIGURATION_CHANGED,
            workload,
            workload.ready,
            confidence=estimate(Basis.CIRCUMSTANTIAL, timing=True, alternatives=1),
            summary=(
                f"since {workload.ref} was restarted after {get_tool_name(edit.author)} changed ConfigMap "
                f"{fields.name(edit.config_map)}, {failures.ratio:.0%} of its log lines are failures"
            ),
            evidence=[*failures.citations, *_cite_edit(edit)],
            facts=edit.facts,
        )
        yield replace(finding, coincides=True)


def _cite_edit(edit: ConfigEdit) -> list[Citation]:
    path = f"metadata.managedFields[{edit.entry_index}]"
    return [citing.cite_object(edit.config_map, f"{path}.{part}") for part in ("manager", "time")]
