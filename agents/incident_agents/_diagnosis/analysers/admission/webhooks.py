"""Admission webhooks that block requests because they are unreachable or serve an invalid certificate."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.custom_resources.status_problems import find_status_problems
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.pod_refusals import iter_refusals
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.logs.webhooks import failed_call
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind

QUESTION = Question(
    topic="admission webhooks",
    causes={Cause.ADMISSION_REFUSED},
    needs=Needs(kinds=(kinds.SERVICE,), events=True),
)

_CERTIFICATE = re.compile(r"x509|certificate|\btls\b", re.IGNORECASE)
_EXPIRED = re.compile(r"expired|not yet valid", re.IGNORECASE)
_SERVICE_NOT_FOUND = re.compile(r'service "[^"]{1,63}" not found')
"""Typical of a tool that was uninstalled without removing its webhook configuration."""
_TIMEOUT = re.compile(r"deadline exceeded|time[d ]*out", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class _FailedCall:
    """A failed webhook call and the object that was rejected because of it."""

    name: str
    service: tuple[str, str]
    error: str
    refused: Workload | None
    """None if the rejected object is a custom resource, which ``ref`` identifies."""
    ref: str
    citation: Citation


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failing webhook Service, attributed to its backend or else its configuration."""
    for (namespace, name), calls in group_by(_find_failed_calls(case), lambda call: call.service).items():
        backend = find_service_backend(case, case.find(kinds.SERVICE, namespace, name))
        yield _build_finding(case, calls, backend, _find_configuration(case, calls[0].name))


def _find_failed_calls(case: Case) -> Iterator[_FailedCall]:
    """Yield the failed admission webhook calls in pod rejections and custom resource statuses."""
    for workload in case.workloads:
        for refusal in iter_refusals(case, workload):
            if (failure := failed_call(refusal.message)) is not None:
                service = failure["place"], failure["service"]
                yield _FailedCall(failure["name"], service, failure["why"], workload, workload.ref, refusal.citation)
    for ref, obj in get_resources(case).items():
        for remark in find_status_problems(obj):
            if (failure := failed_call(remark.full_message)) is not None:
                cited = citing.cite_object(obj, remark.path)
                yield _FailedCall(
                    failure["name"], (failure["place"], failure["service"]), failure["why"], None, ref, cited
                )


def _find_configuration(case: Case, webhook: str) -> Object | None:
    configurations = (
        *case.evidence.list_objects(kinds.VALIDATING_WEBHOOK),
        *case.evidence.list_objects(kinds.MUTATING_WEBHOOK),
    )
    return next(
        (o for o in configurations if any(fields.text(w, "name") == webhook for w in fields.items(o, "webhooks"))), None
    )


def _build_finding(
    case: Case, calls: Sequence[_FailedCall], backend: Workload | None, configuration: Object | None
) -> Finding:
    """Build the finding for an admission webhook whose failures block other objects."""
    call, refs = calls[0], [*dict.fromkeys(failure.ref for failure in calls)]
    refused = list({failure.refused.ref: failure.refused for failure in calls if failure.refused is not None}.values())
    unready_nodes = [
        n
        for n in case.evidence.list_objects(kinds.NODE)
        if fields.text(fields.condition(n, "Ready"), "status") != "True"
    ]
    deadlocked = _find_deadlocked_workload(refused, backend, unready_nodes)
    default_object = (
        backend.object if backend is not None else refused[0].object if refused else get_resources(case)[refs[0]]
    )
    obj = configuration if configuration is not None and (deadlocked or backend is None) else default_object
    service = f"Service {call.service[1]} in namespace {call.service[0]}"
    deadlock_note = (
        f"; it also blocks {deadlocked.ref}, which its own pods need to start: a deadlock" if deadlocked else ""
    )
    facts = {
        "webhook": call.name,
        "reason": call.error,
        "remedy": _choose_remedy(call, backend, configuration, deadlocked),
    }
    blocked = (
        "objects for"
        if all(failure.citation.kind is CitationKind.LOG or failure.refused is None for failure in calls)
        else "pods of"
    )
    finding = build_object_finding(
        Cause.ADMISSION_REFUSED,
        obj,
        confidence=estimate(Basis.REPORTED, "rejected request", "webhook configuration"),
        summary=Summary(
            f"the API server cannot create {blocked} {', '.join(refs[:3])}, because webhook "
            f"{call.name} ({service}) fails",
            f"{call.error}{_describe_configuration_change(backend, configuration, call)}{deadlock_note}",
        ),
        evidence=_collect_citations(calls, backend, configuration),
        facts=facts,
        affected=(*refused, *refs, *(unready_nodes if deadlocked else ()), backend, configuration),
    )
    # A finding about the webhook's backend explains this one.
    serves_bad_certificate = _CERTIFICATE.search(call.error) is not None and backend is not None and bool(backend.ready)
    dependencies = (
        ()
        if backend is None or deadlocked or serves_bad_certificate
        else (backend.ref, *(reference(pod) for pod in backend.pods))
    )
    return replace(finding, depends_on=frozenset(dependencies))


def _collect_citations(
    calls: Sequence[_FailedCall], backend: Workload | None, configuration: Object | None
) -> list[Citation]:
    citations = list(dict.fromkeys(call.citation for call in calls))[:3]
    if backend is not None and backend.kind != "Pod":
        citations.append(citing.cite_object(backend.object, "status.readyReplicas"))
    if configuration is not None:
        citations.append(citing.cite_object(configuration, "webhooks[0].failurePolicy"))
    return citations


def _find_deadlocked_workload(
    refused: Sequence[Workload], backend: Workload | None, nodes: Sequence[Object]
) -> Workload | None:
    """Return a rejected workload that the webhook depends on: its backend, or a DaemonSet that unready nodes need."""
    if backend is not None and backend.ready:
        return None
    rejected_backend = next((w for w in refused if w is backend), None)
    return rejected_backend or next((w for w in refused if w.kind == "DaemonSet" and nodes), None)


def _choose_remedy(
    call: _FailedCall, backend: Workload | None, configuration: Object | None, deadlocked: Workload | None
) -> str:
    """Return advice for a failing webhook, based on its error and whether it blocks its own pods."""
    service = f"Service {call.service[1]} in namespace {call.service[0]}"
    delete_command = ""
    if configuration is not None:
        delete_command = f"kubectl delete {fields.text(configuration, 'kind').lower()} {fields.name(configuration)}"
    if deadlocked is not None and delete_command:
        return (
            f"Remove the webhook to unblock pods: `{delete_command}` (its tool recreates it). Then exclude kube-system "
            "from the webhook."
        )
    if _SERVICE_NOT_FOUND.search(call.error) and delete_command:
        return (
            f"Reinstall the tool that provides Service {call.service[1]} or, if it is no longer needed, run: "
            f"`{delete_command}`"
        )
    if backend is None:
        return f"Fix {service}: it serves webhook {call.name} and is not responding."
    restart = f"kubectl rollout restart {backend.kind.lower()}/{backend.name} -n {backend.namespace}"
    if _CERTIFICATE.search(call.error):
        reload = "Restart the webhook to load its new certificate"
        first_step = "Renew the webhook's certificate, then restart it" if _EXPIRED.search(call.error) else reload
        return f"{first_step}: `{restart}`. If calls still fail, renew the certificate and caBundle together."
    if backend.ready and _TIMEOUT.search(call.error):
        return Remedy(
            f"Allow the control plane to reach the pods of {backend.short_ref}: a firewall or NetworkPolicy may block "
            "the webhook port.",
            target=backend.short_ref,
        )
    first_step = f"Fix {backend.short_ref} in namespace {backend.namespace} first: {backend.health.message[:60]}"
    return f"{first_step}. If its own webhook blocks it: `{delete_command}`" if delete_command else first_step


def _describe_configuration_change(backend: Workload | None, configuration: Object | None, call: _FailedCall) -> str:
    """Return a summary suffix if, on a certificate error, the webhook configuration is newer than its pods."""
    if backend is None or configuration is None or not _CERTIFICATE.search(call.error):
        return ""
    edit = last_edit(configuration)
    start_times: list[datetime] = [at for pod in backend.ready if (at := fields.moment(pod, "status", "startTime"))]
    if edit is None or not start_times or max(start_times) >= edit.at:
        return ""
    return f"; {reference(configuration)} was changed at {edit.at:%H:%M} UTC, after the webhook pods started"
