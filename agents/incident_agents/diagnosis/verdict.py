"""What a diagnosis comes to: a cause, good health, an illness without a known cause, or nothing that can be said."""

from __future__ import annotations

import enum

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.complaints.lead import lead
from incident_agents.diagnosis.symptoms import appearances
from incident_agents.diagnosis.symptoms.alerts import alerted, of_objects, unfounded
from incident_agents.diagnosis.symptoms.explained_alerts import (
    all_explained,
    explanation,
    explanations,
    last_restart,
    unexplained,
)
from incident_agents.diagnosis.symptoms.failure_rate import Failing, failing
from incident_agents.diagnosis.symptoms.probe_echoes import echo
from incident_agents.diagnosis.symptoms.rejected_requests import refusing
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.evaluation import measured
from incident_commander.api.incident import Alert
from incident_commander.evidence import pods
from incident_commander.evidence.health import WorkloadHealth
from incident_commander.evidence.logs.gist import gist


class Verdict(enum.StrEnum):
    """In one word."""

    CAUSE_FOUND = "CauseFound"
    """At least one hypothesis is believed."""
    HEALTHY = "Healthy"
    """All that was asked about is as it should be, and no alert fires about it; what else is listed are suspicions."""
    UNKNOWN = "Unknown"
    """Something is not well, and no cause is believed."""
    INCONCLUSIVE = "Inconclusive"
    """Too little could be read to tell."""


CONFIDENCE = {Verdict.HEALTHY: 10, Verdict.UNKNOWN: 45, Verdict.INCONCLUSIVE: 20}
"""Of the hypothesis ``Unknown`` that says so."""


def without_cause(case: Case, state: WorkloadHealth | None) -> tuple[Verdict, str]:
    """The verdict when no hypothesis is believed, and a sentence about it. ``state``: see ``health``."""
    if not case.evidence.asked(kinds.POD):
        return Verdict.INCONCLUSIVE, "no pods were read, so neither health nor a cause is known"
    if case.called and case.target is None and all_explained(case):
        return Verdict.HEALTHY, "; ".join(explanations(case))
    if state is None:
        nothing = "there is no workload whose health could be judged, and nothing is clearly wrong"
        return Verdict.INCONCLUSIVE, "; ".join((*appearances.waiting(case), nothing))
    if state.healthy is None:
        return Verdict.INCONCLUSIVE, "; ".join(
            (f"its health is not known: {state.message}", *appearances.waiting(case))
        )
    seen = f" ({state.message})" if case.evidence.target is not None else ""
    if state.healthy and (firing := [pair for pair in alerted(case) if not _harmless(case, pair[0])]):
        alert, workload = firing[0]
        more = f" and {len(firing) - 1} more" if len(firing) > 1 else ""
        said = f"alert {alert.name}{more} fires about {workload.ref}, and the evidence names no cause"
        return Verdict.UNKNOWN, f"{said}{seen}"
    if state.healthy and (calling := unexplained(case)):
        more = f" and {len(calling) - 1} more" if len(calling) > 1 else ""
        return Verdict.UNKNOWN, f"alert {calling[0].name}{more} fires, and the evidence names no cause{seen}"
    worst = fails_most(case) if state.healthy else None
    if worst is not None and worst[1].share >= _MUCH and worst[1].hourly >= _OFTEN:
        share = f"{worst[1].share:.0%} of what it logs are failures{_told(worst[1])}"
        return Verdict.UNKNOWN, f"{worst[0].ref} runs, but {share}, and the evidence names no cause{seen}"
    if state.healthy and (refused := refusing(case)) is not None:
        return Verdict.UNKNOWN, f"{refused.by}: {refused.words}{seen}"
    if state.healthy and case.evidence.pasted and lead(case) is not None:
        return Verdict.UNKNOWN, f"{state.message}, and yet somebody complains"
    if state.healthy:
        some = f"{worst[1].share:.0%} of what {worst[0].ref} logs are failures{_told(worst[1])}" if worst else ""
        return Verdict.HEALTHY, f"{state.message}{f'; yet {some}' if some else ''}{_remark(case)}"
    return Verdict.UNKNOWN, f"not healthy ({state.message}), and the evidence names no cause"


def _harmless(case: Case, alert: Alert) -> bool:
    return unfounded(alert) or explanation(case, alert) is not None


def _remark(case: Case) -> str:
    """What is to be said of alerts that fire, and of errors that are logged, though all is well; empty for nothing."""
    told = explanations(case)
    echoes = (
        (w, echo(case, log))
        for w in case.workloads
        if case.asked_about(w.ref, w.namespace)
        for log in case.listen_to(w)
    )
    for workload, probed in echoes:
        if probed is not None:
            logs = f"what {workload.ref} logs every {probed.period} s is its {probed.probe} probe"
            told.append(f"{logs}, which connects (tcpSocket) and hangs up")
            break
    waiting = (w for w in case.workloads if any(map(pods.keeps_room, w.living)))
    told += [f"{w.ref} waits as it should: by its negative priority it keeps room for others" for w in waiting][:1]
    told += [*appearances.left_over(case), *appearances.waiting(case)]
    if blind := next((alert for alert in case.told if not measured(alert)), None):
        told.append(f"nobody measured what alert {blind.name} is about: its query failed or found no data")
    for odd, workload in [pair for pair in alerted(case) if explanation(case, pair[0]) is None][:1]:
        restart = last_restart(case, workload.living) if of_objects(odd) else ""
        told.append(
            f"alert {odd.name} fires about {workload.short}, which is ready again: {restart}"
            if restart
            else f"alert {odd.name} fires, and nothing here shows what it says: is it late, or another cluster's?"
        )
    return "".join(f"; {sentence}" for sentence in told)


_MUCH, _OFTEN = 0.25, 12
"""Of what somebody logs, and times an hour: fewer failures may be everyday life."""


def _told(failures: Failing) -> str:
    """What is said most, in brackets."""
    return f" ({gist(failures.said[0].value, 160)})" if failures.said else ""


def fails_most(case: Case) -> tuple[Workload, Failing] | None:
    """Of those asked about, the one of whose own log most tells of failures, until now; None where little does."""
    asked = (w for w in case.workloads if not case.target_refs or w.ref in case.target_refs)
    found = [(w, own) for w in asked if (own := failing(case, w)) is not None]
    return max(found, key=lambda pair: pair[1].share, default=None)
