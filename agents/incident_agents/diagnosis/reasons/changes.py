"""What changed last at a workload before others suffered from it: its template, or a ConfigMap that it reads."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import NamedTuple

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.topology.configuration import files
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.authors import last_alteration, tool
from incident_commander.ports import Object

LATELY = timedelta(days=2)
"""What fills up, or wears somebody out, may take so long to be felt."""


class Change(NamedTuple):
    """``words`` are a clause about the workload."""

    at: datetime
    words: str
    cited: Citation


def changed(case: Case, workload: Workload) -> Reason | None:
    """The last one, where it is recent."""
    last = last_change(case, workload)
    return Reason(last.words, (last.cited,)) if last is not None else None


def last_change(case: Case, workload: Workload) -> Change | None:
    """The last one before the trouble began."""
    began = case.symptom_at or case.now
    found = (one for one in (*_edits(case, workload), *_releases(case, workload)) if began - LATELY <= one.at <= began)
    return max(found, key=lambda one: one.at, default=None)


def _edits(case: Case, workload: Workload) -> Iterator[Change]:
    for source in files(case, workload):
        if (edit := last_alteration(source)) is not None:
            words = f"{tool(edit.by)} changed {_named(source)}, which {workload.short} reads, {ago(case, edit.at)}"
            yield Change(edit.at, words, citing.of_object(source, edit.path))


def _releases(case: Case, workload: Workload) -> Iterator[Change]:
    newest = workload.revisions[0] if workload.revisions else None
    if newest is not None and newest.since is not None:
        image = workload.image.rpartition("/")[2]
        what = f"the newest revision of {workload.short} ({image})" if len(workload.revisions) > 1 else workload.short
        cited = citing.of_object(newest.source, "metadata.creationTimestamp")
        yield Change(newest.since, f"{what} came {ago(case, newest.since)}", cited)


def _named(config_map: Object) -> str:
    """With its key, where it has one alone."""
    keys = list(fields.mapping(config_map, "data"))
    return f"ConfigMap {fields.name(config_map)}" + (f" ({keys[0]})" if len(keys) == 1 else "")


def ago(case: Case, at: datetime) -> str:
    """In the largest unit that says enough."""
    minutes = max(0, round((case.now - at).total_seconds() / 60))
    if minutes < 120:
        return f"{minutes} min ago"
    return f"{minutes // 60} h ago" if minutes < 2880 else f"{minutes // 1440} days ago"
