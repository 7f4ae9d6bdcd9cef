"""Workloads that roll out every few minutes because a tool keeps changing their pod template.

Reloader (https://github.com/stakater/Reloader) records which object triggered the restart. Other tools just change an
annotation or an environment variable.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import RESTART_ANNOTATIONS, Revision
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_MIN_REVISIONS = 4
"""The minimum number of revisions within an hour. Fewer may come from manual experiments."""
_CONFIDENCE = 78
_RESTART_KEYS = frozenset(f"annotation {key}" for key in RESTART_ANNOTATIONS)
_MAX_JITTER_SECONDS = 10
_SOURCE = re.compile(r'"kind":"(?P<kind>\w+)"[^}]*?"name":"(?P<name>[^"]+)"|"name":"(?P<only>[^"]+)"')


def find_rollout_churn(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload whose recent revisions all change the same annotation or variable.

    A tool writes a new value each time. A repeated value indicates a manual change that was reverted.
    """
    for workload in case.workloads:
        recent = [r for r in workload.revisions if r.since is not None and case.fresh(r.since)]
        changes = [_diff_settings(new.template, old.template) for new, old in pairwise(recent)]
        common = set.intersection(*changes) if len(recent) >= _MIN_REVISIONS else set[str]()
        churning = [key for key in common if len({_get_settings(r.template).get(key) for r in recent}) == len(recent)]
        churning = [key for key in churning if key not in _RESTART_KEYS or _is_scheduled(recent, key)]
        if churning:
            yield _build_finding(workload, min(churning), len(recent))


def _is_scheduled(revisions: Sequence[Revision], key: str) -> bool:
    """Return True if restarts come at a fixed interval, as from a CronJob. Other restarts are taken to be manual."""
    times = [r.since for r in revisions if r.since is not None and key in _get_settings(r.template)]
    intervals = [(newer - older).total_seconds() for newer, older in pairwise(times)]
    return (
        len(times) >= _MIN_REVISIONS
        and min(intervals) >= 60 - _MAX_JITTER_SECONDS
        and max(intervals) - min(intervals) <= _MAX_JITTER_SECONDS
    )


def _diff_settings(new: Object, old: Object) -> set[str]:
    """Return the annotations and variables that differ, or none if an image changed, which indicates a release."""
    images = [[fields.text(c, "image") for c in fields.items(t, "spec", "containers")] for t in (new, old)]
    if images[0] != images[1]:
        return set()
    settings = [_get_settings(template) for template in (new, old)]
    return {key for key in settings[0].keys() | settings[1].keys() if settings[0].get(key) != settings[1].get(key)}


def _get_settings(template: Object) -> dict[str, str]:
    settings = {f"annotation {k}": v for k, v in fields.strings(template, "metadata", "annotations").items()}
    for container in fields.items(template, "spec", "containers"):
        for variable in fields.items(container, "env"):
            settings[f"variable {fields.text(variable, 'name')}"] = fields.text(variable, "value")
    return settings


def _build_finding(workload: Workload, key: str, rollouts: int) -> Finding:
    """Build the finding for repeated rollouts that differ only in the pod template setting ``key``."""
    value = _get_settings(workload.revisions[0].template).get(key, "")
    source = _SOURCE.search(value)
    trigger = (source["only"] or f"{source['kind']} {source['name']}") if source is not None else ""
    tool = "Reloader" if re.search("reloader|stakater", key, re.IGNORECASE) else "a tool"
    trigger_note = f" whenever {trigger} changes" if trigger else ""
    remedy = (
        f"Find and stop whatever updates {trigger} every few minutes. Until then, exclude {workload.name} from "
        f"automatic restarts by {tool}."
        if trigger
        else f"Find and stop whatever changes the {key} in the pod template every few minutes."
    )
    return build_workload_finding(
        Cause.REMOVED_BY_CONTROLLER,
        workload,
        confidence=_CONFIDENCE,
        summary=(
            f"{tool} replaces the pods of {workload.ref}{trigger_note}: {rollouts} rollouts within an hour differ "
            f"only in the {key}"
        ),
        evidence=[citing.cite_object(workload.object, "metadata.generation")],
        facts={"remover": tool, "reason": key, "remedy": remedy},
    )
