"""A webhook does not answer, or shows a wrong certificate, so the API server creates nothing: who is behind it?"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents.diagnosis.analysers.admission.pod_refusals import refusals
from incident_agents.diagnosis.analysers.custom.remarks import remarks
from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.stores import behind_service
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.evidence import citing, fields
from incident_commander.evidence.authors import last_edit
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.webhooks import failed_call
from incident_commander.ports import Object

QUESTION = Question(
    topic="admission webhooks",
    causes={Cause.ADMISSION_REFUSED},
    needs=Needs(kinds=(kinds.SERVICE,), events=True),
)

_CERTIFICATE = re.compile(r"x509|certificate|\btls\b", re.IGNORECASE)
_OLD = re.compile(r"expired|not yet valid", re.IGNORECASE)
_GONE = re.compile(r'service "[^"]{1,63}" not found')
"""A tool that was taken away without its webhook."""
_UNHEARD = re.compile(r"deadline exceeded|time[d ]*out", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class _Call:
    """A call that failed: which webhook, at which Service, why, and for whom."""

    name: str
    service: tuple[str, str]
    why: str
    refused: Workload | None
    """None: a custom resource, of which ``who`` is the reference."""
    who: str
    cited: Citation


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each Service of a webhook, about who is behind it, else its configuration."""
    for (place, name), calls in grouped(_calls(case), lambda call: call.service).items():
        behind = behind_service(case, case.find(kinds.SERVICE, place, name))
        yield _finding(case, calls, behind, _configuration(case, calls[0].name))


def _calls(case: Case) -> Iterator[_Call]:
    for workload in case.workloads:
        for refusal in refusals(case, workload):
            if (said := failed_call(refusal.message)) is not None:
                at = said["place"], said["service"]
                yield _Call(said["name"], at, said["why"], workload, workload.ref, refusal.citation)
    for ref, obj in resources(case).items():
        for remark in remarks(obj):
            if (said := failed_call(remark.whole)) is not None:
                cited = citing.of_object(obj, remark.path)
                yield _Call(said["name"], (said["place"], said["service"]), said["why"], None, ref, cited)


def _configuration(case: Case, webhook: str) -> Object | None:
    known = (*case.evidence.of(kinds.VALIDATING_WEBHOOK), *case.evidence.of(kinds.MUTATING_WEBHOOK))
    return next((o for o in known if any(fields.text(w, "name") == webhook for w in fields.items(o, "webhooks"))), None)


def _finding(case: Case, calls: Sequence[_Call], behind: Workload | None, configuration: Object | None) -> Finding:
    call, who = calls[0], [*dict.fromkeys(one.who for one in calls)]
    refused = list({one.refused.ref: one.refused for one in calls if one.refused is not None}.values())
    nodes = [n for n in case.evidence.of(kinds.NODE) if fields.text(fields.condition(n, "Ready"), "status") != "True"]
    locked = _locked(refused, behind, nodes)
    own = behind.object if behind is not None else refused[0].object if refused else resources(case)[who[0]]
    obj = configuration if configuration is not None and (locked or behind is None) else own
    service = f"Service {call.service[1]} in namespace {call.service[0]}"
    tail = f"; it refuses {locked.ref} too, without which its own pods do not come up: a deadlock" if locked else ""
    facts = {"webhook": call.name, "reason": call.why, "remedy": _remedy(call, behind, configuration, locked)}
    what = (
        "nothing for"
        if all(one.cited.kind is CitationKind.LOG or one.refused is None for one in calls)
        else "no pods of"
    )
    finding = of_object(
        Cause.ADMISSION_REFUSED,
        obj,
        confidence=94,
        summary=f"the API server creates {what} {', '.join(who[:3])}, because webhook "
        f"{call.name} ({service}) fails: {call.why}{_changed(behind, configuration, call)}{tail}",
        evidence=_evidence(calls, behind, configuration),
        facts=facts,
        about=(*refused, *who, *(nodes if locked else ()), behind, configuration),
    )
    # Whatever is wrong with who is behind it explains it.
    shown = _CERTIFICATE.search(call.why) is not None and behind is not None and bool(behind.ready)
    needed = () if behind is None or locked or shown else (behind.ref, *(reference(pod) for pod in behind.pods))
    return replace(finding, depends_on=frozenset(needed))


def _evidence(calls: Sequence[_Call], behind: Workload | None, configuration: Object | None) -> list[Citation]:
    found = list(dict.fromkeys(call.cited for call in calls))[:3]
    if behind is not None and behind.kind != "Pod":
        found.append(citing.of_object(behind.object, "status.readyReplicas"))
    if configuration is not None:
        found.append(citing.of_object(configuration, "webhooks[0].failurePolicy"))
    return found


def _locked(refused: Sequence[Workload], behind: Workload | None, nodes: Sequence[Object]) -> Workload | None:
    """What is refused although the webhook itself needs it: its own pods, or those that make a node ready."""
    if behind is not None and behind.ready:
        return None
    own = next((w for w in refused if w is behind), None)
    return own or next((w for w in refused if w.kind == "DaemonSet" and nodes), None)


def _remedy(call: _Call, behind: Workload | None, configuration: Object | None, locked: Workload | None) -> str:
    service = f"Service {call.service[1]} in namespace {call.service[0]}"
    without = ""
    if configuration is not None:
        without = f"kubectl delete {fields.text(configuration, 'kind').lower()} {fields.name(configuration)}"
    if locked is not None and without:
        return f"Let pods be created without it: {without} (its tool makes it again). Then exclude kube-system from it."
    if _GONE.search(call.why) and without:
        return f"Install its tool again, which Service {call.service[1]} belongs to; or, if it is not wanted: {without}"
    if behind is None:
        return f"Mend {service}: webhook {call.name} asks it, and it does not answer."
    restart = f"kubectl rollout restart {behind.kind.lower()}/{behind.name} -n {behind.namespace}"
    if _CERTIFICATE.search(call.why):
        new = "Restart it, so that it shows its new certificate"
        first = "Renew its certificate, then restart it" if _OLD.search(call.why) else new
        return f"{first}: {restart}. If it is still refused, renew certificate and caBundle together."
    if behind.ready and _UNHEARD.search(call.why):
        return Remedy(
            f"Let the control plane reach the pods of {behind.short}: a firewall or a "
            "NetworkPolicy may close the port of the webhook.",
            target=behind.short,
        )
    first = f"Mend {behind.short} in namespace {behind.namespace} first: {behind.health.message[:60]}"
    return f"{first}. If it cannot start for want of its own webhook: {without}" if without else first


def _changed(behind: Workload | None, configuration: Object | None, call: _Call) -> str:
    """Whether the certificate that is expected was written after the pods began to show theirs."""
    if behind is None or configuration is None or not _CERTIFICATE.search(call.why):
        return ""
    written = last_edit(configuration)
    started: list[datetime] = [at for pod in behind.ready if (at := fields.moment(pod, "status", "startTime"))]
    if written is None or not started or max(started) >= written.at:
        return ""
    return f"; {reference(configuration)} was changed at {written.at:%H:%M} UTC, and its pods have run since before"
