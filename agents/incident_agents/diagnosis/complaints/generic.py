"""Causes that say that something fails and not why: with the complaint that says more, and what helps against that."""

from __future__ import annotations

from dataclasses import replace

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.complaints.lead import Lead, lead_of
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.ranking import BAR
from incident_agents.diagnosis.reasons.meanings import with_meaning
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import Told, first_of, possible_in
from incident_commander.api.causes import Cause
from incident_commander.evidence import fields
from incident_commander.evidence.logs.gist import gist

_GENERIC = frozenset(
    {
        Cause.CRASH_LOOP,
        Cause.APP_NOT_ANSWERING,
        Cause.PROBE_MISCONFIGURED,
        Cause.CRON_JOB_FAILING,
        Cause.CUSTOM_RESOURCE_FAILED,
        Cause.DEPENDENCY_SLOW,
    }
)
_OF_OUTSIDE = {
    "TimedOut": "See whether {} is well itself. If not even a connection is made, it is the way there: a firewall or "
    "security group, a route, a NetworkPolicy.",
    "RateLimited": "Ask {} less often (a cache, longer pauses between attempts), or have its owner raise the quota.",
}
"""What helps where a host outside of the cluster lets its callers wait, by the fact ``reason``."""
_TELLS = 0.5
"""Of a complaint's weight: less says hardly more than the finding."""
_KNOWN, _QUOTED = 40, 200
"""Characters by which a quotation is known again, and how many are quoted."""


def completed(case: Case, finding: Finding) -> Finding:
    """The finding itself, where it knows what helps, or nobody says more."""
    if finding.cause not in _GENERIC or finding.confidence < BAR or finding.facts.get("remedy"):
        return finding
    if (
        finding.cause is Cause.PROBE_MISCONFIGURED
        and finding.facts.get("lasting")
        and finding.facts["problem"] != "Timing"
    ):
        return finding  # what a server says of a probe that asks wrongly is an effect
    if (told := _known(finding)) is not None:
        words = gist(told.said.string, _QUOTED, about=told.said.re)
        quoted = told.said[0][:_KNOWN] in finding.summary or words[:_KNOWN] in finding.summary
        chosen = finding.cause in (Cause.CRASH_LOOP, Cause.CRON_JOB_FAILING)  # their last words stand there already
        summary = finding.summary if quoted or chosen else f"{finding.summary}; it says: {words}{told.meaning}"
        return replace(
            finding,
            summary=with_meaning(summary, Remedy.of(told.advice["remedy"])),
            facts={**finding.facts, **told.advice},
        )
    if finding.cause is Cause.DEPENDENCY_SLOW and finding.facts.get("reason"):
        helps = _OF_OUTSIDE.get(finding.facts["reason"], "").format(finding.facts.get("dependency", "it")[:80])
        return replace(finding, facts={**finding.facts, "remedy": helps}) if helps and not finding.object else finding
    found = lead_of(case, finding.about | _nodes(case, finding), _TELLS)
    if found is None:
        return finding
    return replace(
        finding,
        summary=f"{finding.summary}{_quoted(finding, found)}",
        evidence=tuple(dict.fromkeys((*finding.evidence[:6], found.complaint.cited, *finding.evidence[6:]))),
        facts={**finding.facts, "remedy": found.remedy},
    )


def _known(finding: Finding) -> Told | None:
    """The first of what it cites whose meaning is known."""
    for cited in finding.evidence:
        if (told := first_of(possible_in(cited.value.lower()), cited.value)) is not None:
            return told
    return None


def _quoted(finding: Finding, found: Lead) -> str:
    words = gist(found.complaint.words, _QUOTED)
    about = found.complaint.about
    who = "it" if about is None or about == finding.object else str(about)
    return "" if words[:_KNOWN] in finding.summary else f"; {who} says: {words}"


def _nodes(case: Case, finding: Finding) -> frozenset[str]:
    """Of its pods: what a node says may be why."""
    pods = (pod for workload in case.workloads if workload.ref in finding.about for pod in workload.living)
    return frozenset(f"Node/{fields.text(pod, 'spec', 'nodeName')}" for pod in pods)
