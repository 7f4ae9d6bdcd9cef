"""Whether a cause is certain by what speaks for and against it: then nobody needs to look at everything else.

In the end no finding has more than ``MOST`` points. One about the target that has ``SURE`` of them is as good as the
first, whatever else is wrong, unless something explains it; and by the records of causes it is known what could.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from functools import cache

from incident_agents.diagnosis.analysers import ALL
from incident_agents.diagnosis.engine import case_of, found_by, hypothesis_of, ranked_of
from incident_agents.diagnosis.onset import add_onset
from incident_agents.diagnosis.ranking import EQUAL, MOST, explainers
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import Kind
from incident_commander.api.statement import Hypothesis
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.owners import custom_owner
from incident_commander.evidence.webhooks import places

SURE = MOST - EQUAL
"""Points of confidence."""
_ALWAYS = (
    kinds.POD,
    kinds.REPLICA_SET,
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.DAEMON_SET,
    kinds.CONTROLLER_REVISION,
    kinds.JOB,
    kinds.CRON_JOB,
    kinds.SERVICE,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.CONFIG_MAP,
    kinds.EVENT,
    kinds.NODE,
)
"""What every analyser may look at: workloads, who they belong to, what they are told, where they run."""


@cache
def concerned(cause: Cause) -> tuple[str, ...]:
    """The analysers that may find a cause, or what explains it, or that there is no target any more."""
    causes = {cause, Cause.TARGET_GONE} | explainers(cause)
    return tuple(name for name, analyser in ALL.items() if analyser.QUESTION.causes & causes)


@cache
def needed(cause: Cause, *, logs: bool = False) -> Collection[Kind]:
    """The kinds that tell whether it is certain; none where only everything tells, as for what is measured.

    ``logs``: who asks reads logs, and must where one could tell of what explains it.
    """
    needs = [ALL[name].QUESTION.needs for name in concerned(cause)]
    elsewhere = any(need.measures or need.queries or (logs and need.logs) for need in needs)
    if cause is Cause.UNKNOWN or cause.record.inferred or elsewhere:
        return ()
    return frozenset((*_ALWAYS, *(kind for need in needs for kind in need.kinds)))


def certain(evidence: Evidence, incident: Incident | None, now: datetime, cause: Cause) -> list[Hypothesis]:
    """Hypotheses of that cause that a whole diagnosis would have among its best; each about an object of its own.

    Pure. None is no answer: then everything has to be looked at.
    """
    made = any(custom_owner(obj) for found in evidence.objects.values() for obj in found)
    if not needed(cause) or made or places(evidence.of(kinds.EVENT), evidence.namespace or ""):
        return []  # who made it, or who admits it and runs elsewhere, may have a say, and was not read
    case = case_of(evidence, incident, now)
    findings = ranked_of(case, found_by(concerned(cause), case))
    if cause is not Cause.TARGET_GONE and any(finding.cause is Cause.TARGET_GONE for finding in findings):
        return []
    return [
        add_onset(case, hypothesis_of(finding))
        for finding in findings
        if finding.cause is cause
        and finding.confidence >= SURE
        and not finding.explained_by
        and not finding.depends_on
        and (not case.target_refs or finding.about & case.target_refs)
    ]
