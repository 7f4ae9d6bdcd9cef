"""Pods fail since somebody edited a ConfigMap that they read: who did it, and when, is on record with the ConfigMap.

Pods that are ready fail as well where they ask a store, by its new name, for what it does not have; and they are
suspected where that edit was the last change before an alert.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents.diagnosis.analysers.running.outdated_configuration import outdated_configuration
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.ranking import BAR
from incident_agents.diagnosis.symptoms.config_edits import ConfigEdit, edited
from incident_agents.diagnosis.symptoms.failure_rate import deepest_failure, failing
from incident_agents.diagnosis.symptoms.last_change import followed_by_alert
from incident_agents.diagnosis.symptoms.log_matches import said
from incident_agents.diagnosis.symptoms.store_errors import NOT_THERE
from incident_agents.diagnosis.symptoms.suffering import felt
from incident_agents.diagnosis.topology.stores import kind_of
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.authors import tool
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.helm_upgrade import find_upgraded_release, format_rollback_command
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.heads import level_in
from incident_commander.evidence.logs.levels import Level
from incident_commander.planning.invalid_edits import was_oom_killed
from incident_commander.ports import Object

QUESTION = Question(
    topic="changes before the trouble",
    causes={Cause.CONFIGURATION_CHANGED},
    needs=Needs(kinds=(kinds.CONFIG_MAP,)),
)

_COINCIDES, _BESIDE_ITS_SOURCE, _OTHERS_WELL, _REFUSED = 68, 8, 8, 10
"""It came right before; what was applied is not what stands there; pods that started before it are well; a store says
that it does not have what it is asked for."""
_BEFORE_ALERT, _FELT = 58, 8
"""Pods are ready, and an alert followed: too little to act on, unless they or their callers are seen to fail."""
_SHORT = 160


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload with sick pods, and for each that goes on with an older configuration."""
    yield from outdated_configuration(case)
    for workload in case.workloads:
        sick = case.sick_of(workload)
        refused = said(case, workload, NOT_THERE) if not kind_of(workload) else []
        edit = edited(workload)
        if edit is None or (was_oom_killed(sick) and _has_memory_limit(sick)):
            continue  # a higher memory limit keeps the edit, so the memory analyser's finding takes precedence
        if not sick and not refused:
            yield from _suspected(case, workload, edit)
            continue
        serving = [container.status for pod in workload.ready for container in pods.containers(pod)]
        starts = [fields.moment(status, "state", "running", "startedAt") for status in serving]
        before = edit.at_start and any(start is not None and start < edit.at for start in starts)
        keys = ", ".join(edit.keys)
        minutes = max(0, round((case.now - edit.at).total_seconds() / 60))
        name = fields.name(edit.config_map)
        what = f"{keys} in ConfigMap {name}" if keys else f"ConfigMap {name}"
        match = NOT_THERE.match(refused[-1][1]) if refused else None
        why = f": {gist(match.string, _SHORT, about=match.re)}" if match is not None else ""
        yield of_workload(
            Cause.CONFIGURATION_CHANGED,
            workload,
            sick,
            confidence=_COINCIDES
            + (_BESIDE_ITS_SOURCE if keys else 0)
            + (_OTHERS_WELL if before else 0)
            + (_REFUSED if refused else 0),
            summary=f"pods of {workload.ref} fail since {tool(edit.by)} changed {what}, {minutes} min ago{why}",
            evidence=[
                *(citing.of_log(*one) for one in refused[-1:]),
                *_cited(edit),
            ],
            facts=edit.facts | _suggest_helm_rollback(workload, edit),
            about=[reference(edit.config_map)],
        )


def _has_memory_limit(own: Sequence[Object]) -> bool:
    return any(fields.text(c.spec, "resources", "limits", "memory") for pod in own for c in pods.containers(pod))


def _suggest_helm_rollback(workload: Workload, edit: ConfigEdit) -> dict[str, str]:
    release = find_upgraded_release(edit.config_map, workload.object, workload.revisions)
    if release is None:
        return {}
    command = format_rollback_command(release, workload.namespace)
    return {"remedy": f"Correct the values of Helm release {release}, or undo the upgrade: {command}"}


def _suspected(case: Case, workload: Workload, edit: ConfigEdit) -> Iterator[Finding]:
    """Only of pods that have started since: most programs read their files once."""
    starts = [fields.moment(pod, "status", "startTime") for pod in workload.ready]
    alert = followed_by_alert(case, workload, edit.at)
    if not any(start is not None and start >= edit.at for start in starts):
        return
    if alert is None:
        yield from _failing_since(case, workload, edit)
        return
    minutes = max(1, round((alert.starts_at - edit.at).total_seconds() / 60))
    suffering = felt(case, workload)
    loud = deepest_failure(case, [workload]) or deepest_failure(case, suffering)
    words = [loud] if loud is not None and level_in(loud.cited.value) >= Level.ERROR else []
    why = "".join(one.after(workload, _SHORT) for one in words)
    yield of_workload(
        Cause.CONFIGURATION_CHANGED,
        workload,
        workload.ready,
        confidence=_BEFORE_ALERT + (_FELT if suffering else 0),
        summary=f"{tool(edit.by)} changed ConfigMap {fields.name(edit.config_map)}, pods of {workload.ref} started "
        f"with it, and alert {alert.name} began {minutes} min later{why}",
        evidence=[*(one.cited for one in words), *_cited(edit), citing.of_alert(alert)],
        facts=edit.facts,
        about=[reference(edit.config_map), *suffering],
    )


def _failing_since(case: Case, workload: Workload, edit: ConfigEdit) -> Iterator[Finding]:
    """Without an alert right after it, by its own log: too little to act on."""
    if (fails := failing(case, workload)) is not None:
        finding = of_workload(
            Cause.CONFIGURATION_CHANGED,
            workload,
            workload.ready,
            confidence=BAR,
            summary=f"since {workload.ref} was restarted with ConfigMap {fields.name(edit.config_map)} as "
            f"{tool(edit.by)} changed it, {fails.share:.0%} of what it logs are failures",
            evidence=[*fails.said, *_cited(edit)],
            facts=edit.facts,
        )
        yield replace(finding, coincides=True)


def _cited(edit: ConfigEdit) -> list[Citation]:
    path = f"metadata.managedFields[{edit.place}]"
    return [citing.of_object(edit.config_map, f"{path}.{part}") for part in ("manager", "time")]
