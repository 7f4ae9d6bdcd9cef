"""One client swamps a workload: its access log names the address, and the address is a pod's."""

from __future__ import annotations

import ipaddress
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.metrics.measures import Measure
from incident_agents.diagnosis.metrics.movements import movements
from incident_agents.diagnosis.ranking import BAR
from incident_agents.diagnosis.symptoms.failure_rate import failing, fails_since, first_failing
from incident_agents.diagnosis.symptoms.last_change import SOON
from incident_agents.diagnosis.symptoms.scalings import growth
from incident_agents.diagnosis.topology.calls import above, calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.owners import selects
from incident_commander.evidence.trim import event_time

QUESTION = Question(
    topic="traffic of one client",
    causes={Cause.TRAFFIC_SURGE},
    needs=Needs(logs=True),
)

_SURGE = 2.5
_LEAST_REQUESTS, _SHARE = 50, 0.8
"""Of so many requests in the log, this share comes from one workload, and others are among the clients."""
_COMMON = re.compile(r"^(?P<client>[0-9a-fA-F.:]{3,45}) \S+ \S+ \[")
"""The common and the combined log format: what nginx, Apache, Envoy's and many applications' access logs begin with."""
_FIELD = re.compile(r'"(?:remote_addr|remote_ip|client_ip|clientIp|client|peer)" ?: ?"(?P<client>[0-9a-fA-F.:]{3,45})"')
"""The same in a line of JSON. Forwarded headers are not read: a client may write into them what it likes."""


class _Rise(NamedTuple):
    """Requests a second."""

    before: float
    after: float
    times: float
    cited: tuple[Citation, ...] = ()
    """The series; none where only the log was counted, which is too little to shut anybody out."""


def analyse(case: Case) -> Iterator[Finding]:
    """Where requests rose, and only where the log leaves no doubt who sends them."""
    measured = [one for one in movements(case) if one.measure is Measure.REQUESTS]
    for movement in measured:
        workload = case.by_ref.get(movement.subject)
        if workload is not None and movement.before is not None and movement.rose >= _SURGE:
            yield from _flooded(
                case, workload, _Rise(movement.before, movement.after, movement.rose, (movement.citation,))
            )
    for workload in case.workloads:
        if all(one.subject != workload.ref for one in measured) and failing(case, workload) is not None:
            yield from _flooded(case, workload, None)
    yield from _multiplied(case)


def _multiplied(case: Case) -> Iterator[Finding]:
    """A client got several times its pods right before failures began further down. Only the time speaks for it."""
    if (first := first_failing(case)) is None:
        return
    workload, fails = first
    for client in (case.by_ref[ref] for ref in sorted(above(calls(case), workload.ref))):
        ups = growth(case, client)
        at = fields.parse_moment(event_time(ups[-1].event)) if ups else None
        if at is None or ups[0].after < _SURGE * ups[-1].before or _serves(case, client):
            continue
        if fails.began_after(at, SOON):
            finding = of_workload(
                Cause.TRAFFIC_SURGE,
                workload,
                confidence=BAR,
                summary=f"{workload.ref} fails since {client.ref} was scaled from {ups[-1].before} to {ups[0].after} "
                f"pods: {gist(fails.said[0].value, 200)}",
                evidence=[fails.said[0], citing.of_event(ups[0].event)],
                facts={"client": client.ref},
            )
            yield replace(finding, coincides=True)


def _flooded(case: Case, workload: Workload, rise: _Rise | None) -> Iterator[Finding]:
    counts, lines = _requests(case, workload)
    total = sum(counts.values())
    if total < _LEAST_REQUESTS:
        return
    by_client: Counter[str] = Counter()
    for address, count in counts.items():
        client = _senders(case).get(address)
        by_client[client.ref if client is not None else address] += count
    name, most = by_client.most_common(1)[0]
    client = case.by_ref.get(name)
    if client is None or client is workload or len(by_client) < 2 or most / total < _SHARE:
        return
    label = _label(case, client)
    rise = rise or _counted(case, workload, client)
    if not label or rise is None or _serves(case, client):
        return
    share = f"{100 * most / total:.0f}"
    named = [cited for address, found in lines.items() if _senders(case).get(address) is client for cited in found]
    yield of_workload(
        Cause.TRAFFIC_SURGE,
        workload,
        list(workload.ready[:1]),
        confidence=92 if rise.cited else 76,
        summary=f"{client.ref} floods {workload.ref}: {share} % of {total} logged requests, {len(by_client)} clients;"
        f" requests are {rise.times:.1f} times what they were",
        evidence=[*rise.cited, *named[:3]],
        facts={
            "rate": f"{rise.after:.3g}",
            "baseline": f"{rise.before:.3g}",
            "client": client.ref,
            "clientNamespace": client.namespace,
            "clientLabel": label,
        },
        depends_on=[client],
    )


def _counted(case: Case, workload: Workload, client: Workload) -> _Rise | None:
    """By the lines of its longest log, before and after the client came, where the failures began only then."""
    came = min((at for pod in client.living if (at := fields.created(pod)) is not None), default=None)
    if came is None or not fails_since(case, workload, came, SOON):
        return None
    listened = max(case.listen_to(workload), key=lambda one: len(one.log.lines))
    times = [at for place in range(len(listened.log.lines)) if (at := listened.told_at(place)) is not None]
    if not times or not times[0] < came < times[-1]:
        return None
    earlier = sum(at < came for at in times)
    before = earlier / (came - times[0]).total_seconds()
    after = (len(times) - earlier) / (times[-1] - came).total_seconds()
    return _Rise(before, after, after / before) if after >= _SURGE * before else None


def _requests(case: Case, workload: Workload) -> tuple[Counter[str], dict[str, list[Citation]]]:
    """How often each address stands as the client in the logs of the workload's pods, with some of its lines."""
    counts: Counter[str] = Counter()
    cited: dict[str, list[Citation]] = {}
    for pod in workload.living:
        for log in case.logs(pod):
            for line in log.lines if not log.previous else ():
                found = _COMMON.match(line) or _FIELD.search(line)
                address = _address(found["client"]) if found is not None else ""
                if address:
                    counts[address] += 1
                    if counts[address] <= 3:
                        cited.setdefault(address, []).append(citing.of_log(log, line))
    return counts, cited


def _address(text: str) -> str:
    try:
        return str(ipaddress.ip_address(text))
    except ValueError:
        return ""


@once
def _senders(case: Case) -> dict[str, Workload | None]:
    """By the addresses of pods. What runs on a node's network shares the node's, and names nobody."""
    own = (p for p in case.evidence.of(kinds.POD) if not fields.flag(p, "spec", "hostNetwork"))
    return {address: case.workload_of(pod) for pod in own if (address := fields.text(pod, "status", "podIP"))}


def _serves(case: Case, client: Workload) -> bool:
    """Whether it passes on what others ask of it, as a gateway or a tier in between does: then it is not the source."""
    return any(
        selects(fields.strings(service, "spec", "selector"), fields.strings(pod, "metadata", "labels"))
        for service in case.services(client.namespace)
        for pod in client.pods
    )


def _label(case: Case, client: Workload) -> str:
    """One label that all of its pods have, and nobody else's in its namespace; empty when there is none."""
    place, own = client.namespace, {fields.name(pod) for pod in client.pods}
    others = [p for p in case.evidence.of(kinds.POD) if fields.namespace(p) == place and fields.name(p) not in own]
    shared = [fields.strings(pod, "metadata", "labels").items() for pod in client.pods]
    common = set(shared[0]).intersection(*shared[1:]) if shared else set()
    taken = {pair for pod in others for pair in fields.strings(pod, "metadata", "labels").items()}
    found = sorted(f"{key}={value}" for key, value in common - taken if "hash" not in key and value)
    return found[0] if found else ""
