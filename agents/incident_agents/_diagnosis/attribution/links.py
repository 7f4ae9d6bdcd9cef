"""Find what ties a change to a failure, apart from timing."""

import re
from collections.abc import Iterator, Sequence, Set

from incident_agents._diagnosis.attribution.admission import is_refused_by, list_mutated_pods
from incident_agents._diagnosis.attribution.effects import (
    is_addition,
    is_minor,
    is_new_client,
    is_stop,
    list_differences,
    lowers_limit,
)
from incident_agents._diagnosis.attribution.failures import Breakdown
from incident_agents._diagnosis.attribution.outages import build_request_graph, list_dependants
from incident_agents._diagnosis.attribution.setting_names import find_named_setting
from incident_agents._diagnosis.attribution.suspect import Observation
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.onset import MAX_ALERT_DELAY
from incident_agents._diagnosis.symptoms.failure_rate import deepest_failure, measure_failures
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_agents._diagnosis.topology.dependencies import get_dependency_graph
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._core.tables.attribution.facts import Link
from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.collect.gaps import OWN_DNS_FAILURE
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.kube.storage import list_claim_writers
from incident_commander._facts.logs.errors import is_below_warning
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.workloads.graph.edges import STORES
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind

LOGGED_EFFECTS = {
    ChangeKind.ACCESS: ("forbidden", "unauthorized"),
    ChangeKind.DNS: ("no such host", "lookup ", "resol", "dns", "unknownhost", "enotfound", "getaddrinfo", "not known"),
}
"""Words with which clients report the effect of an edit that no object's status shows."""
_FIELD_BY_CAUSE = {
    Cause.IMAGE_NOT_FOUND: r"\.image$",
    Cause.BAD_COMMAND: r"\.command",
    Cause.PROBE_MISCONFIGURED: "Probe",
    Cause.MEMORY_LIMIT_TOO_LOW: r"\.limits\.memory",
    Cause.UNSCHEDULABLE_AFFINITY: r"\.(?:nodeSelector|affinity|topologySpread|hostPort|hostNetwork|replicas$)",
    Cause.UNSCHEDULABLE_RESOURCES: r"\.resources(?:\.requests(?:\.\w+)?)?$|\.replicas$",
}
"""Causes that the kubelet or the scheduler reports about certain fields of a workload."""
_USED_UP = {
    Cause.DATABASE_CONNECTIONS_EXHAUSTED: "their database connections",
    Cause.RESOURCE_LIMIT_REACHED: "a limit of their process",
}
CREDENTIALS_REFUSED = "the pods that loaded the Secret cannot authenticate"
_CREDENTIAL_CAUSES = (Cause.DATABASE_CREDENTIALS_INVALID, Cause.TLS_CERTIFICATE_INVALID)
_WORD = re.compile(r"\w[\w./-]{2,}\w")
_VALUE = re.compile(r"[\w./-]{2,}")
_IN_QUOTES, _WHOLE_WORD = r"[\"'`]{}[\"'`]", r"(?<![\w.-]){}(?![\w-])"
_HOST_OPTION = re.compile(r"(?:^|\s)(?:-h|--host)[ =]([a-z0-9-]+)(?!\S)")
_RECENT_LINES, _MAX_MESSAGE_LENGTH = 50, 400
_GATEWAY_ERROR = re.compile(r'(?:status(?:_?code)?"?[:=] ?"?|HTTP/[\d.]+" )50[24]\b', re.IGNORECASE)


def logs_another_error(case: Case, change: Change, refs: Set[str]) -> bool:
    """Return True if the logs would show this kind of change, and they show a different error.

    An access log's 502 or 504 does not say why the upstream was not reached, so it does not clear the DNS.
    """
    workloads = [workload for workload in case.workloads if workload.ref in refs]
    if change.kind not in LOGGED_EFFECTS or not (failure := deepest_failure(case, workloads)):
        return False
    logs = (log for log in case.evidence.logs if f"/{log.pod}/" in f"{failure.citation.ref}/")
    lines = (line for log in logs for line in log.lines[-_RECENT_LINES:])
    return change.kind is not ChangeKind.DNS or not any(map(_GATEWAY_ERROR.search, lines))


def iter_reports(
    case: Case, breakdown: Breakdown, change: Change, findings: Sequence[Finding]
) -> Iterator[Observation]:
    """Yield a proof for each edited field or value that the scheduler or the kubelet reports about the failing pods."""
    workload = breakdown.workload
    cause = next((finding.cause for finding in findings[:1] if str(finding.object) == workload.ref), Cause.UNKNOWN)
    field, text = _FIELD_BY_CAUSE.get(cause), _read_reports(case, breakdown.failing, cause)
    for edit in change.edits:
        is_reached = str(edit.object) == workload.ref or edit.kind is ChangeKind.NODE
        for difference in list_differences(edit) if is_reached and edit.kind is not ChangeKind.SCALING else ():
            if field and re.search(field, difference.path) and _is_stricter(difference):
                yield Link.PROOF, f"Kubernetes reports the changed {difference.key} as the problem"
            is_plain_setting = is_addition(difference) or difference.key == "value"
            if not is_plain_setting and _is_quoted(difference, text):
                yield Link.PROOF, "Kubernetes reports the changed value as the problem"


def iter_logged_links(case: Case, change: Change, path: Set[str], findings: Sequence[Finding]) -> Iterator[Observation]:
    """Yield a link for an error that quotes an edited value, refused credentials or a resource that is used up."""
    changed = change.workloads & path & case.by_ref.keys()
    own = [finding for finding in findings if str(finding.object) in changed]
    logged = filter(None, (measure_failures(case, case.by_ref[ref]) for ref in sorted(changed)))
    cited = (*(c for failing in logged for c in failing.citations), *(c for finding in own for c in finding.evidence))
    text = "\n".join(extract_message(c.value, _MAX_MESSAGE_LENGTH) for c in cited if c.kind is CitationKind.LOG)
    if any(_is_quoted(difference, text) for edit in change.edits for difference in list_differences(edit)):
        yield Link.LOGGED, "the logged errors quote the new value"
    if setting := find_named_setting(change, text):
        yield Link.LOGGED, f"the logged errors name the edited setting {setting}"
    has_secret = any(edit.kind is ChangeKind.SECRET for edit in change.edits)
    if has_secret and any(finding.cause in _CREDENTIAL_CAUSES for finding in own):
        yield Link.LOGGED, CREDENTIALS_REFUSED
    for finding in own if change.kind is ChangeKind.RELEASE and not is_minor(change) else ():
        if finding.cause in _USED_UP:
            yield Link.LOGGED, f"its pods have since used up {_USED_UP[finding.cause]}"


def quotes_new_value(change: Change, message: str) -> bool:
    """Return True if the message has a value that the change introduced. A short one must be in quotes."""
    quoted = set(re.findall(_IN_QUOTES.format(f"({_VALUE.pattern})"), message))
    for difference in (difference for edit in change.edits for difference in list_differences(edit)):
        before, after = (set(_VALUE.findall(str(side))) for side in (difference.before, difference.after))
        if _is_quoted(difference, message) or (isinstance(difference.after, str) and quoted & (after - before)):
            return True
    return False


def iter_links(case: Case, change: Change, refs: Set[str], findings: Sequence[Finding]) -> Iterator[Observation]:
    """Yield each way in which the failure of these workloads names the changed object."""
    confident = [finding for finding in findings if not finding.coincides]
    for edit in change.edits:
        reached = edit.workloads | edit.callers
        for ref in sorted(reached & refs & case.by_ref.keys()):
            yield from ((Link.SYMPTOM, link) for link in _iter_links(case, edit, case.by_ref[ref], confident))
        if edit.kind is ChangeKind.SCALING and edit.is_current and is_stop(edit):
            for caller in sorted(refs & list_dependants(case, edit.workloads) - edit.workloads):
                yield Link.SYMPTOM, f"{caller} depends on it"
        # Any failure of pods is found in their workload, or in the custom resource that owns it.
        is_owner = edit.kind is ChangeKind.RESOURCE and bool(edit.workloads)
        is_workload = is_owner or (str(edit.object) in case.by_ref and edit.verb != "created")
        for finding in (f for f in confident if not is_workload and refs & (reached | f.affected)):
            is_found = str(finding.object) == str(edit.object) and not finding.cause.record.inferred
            if is_found and not (is_new_client(case, edit) and str(edit.object) in refs):
                yield Link.SYMPTOM, f"the fault ({finding.cause.label}) is in that {edit.object.kind}"


def iter_neighbour_links(case: Case, change: Change, path: frozenset[str]) -> Iterator[Observation]:
    """Yield a link if a workload that was started or stopped can overload, lock or alter something on the path."""
    if (client := _find_client(case, change, path)) is None:
        return
    for ref in sorted(_list_callees(case, client) & path):
        yield Link.NEIGHBOUR, f"only the timing and their common use of {ref} link them"
    for ref in sorted(list_data_peers(case, change, path)):
        kind, *_, name = min(_list_stores(case, client) & _list_stores(case, case.by_ref[ref])).split("/")
        shared = name if kind == "Host" else f"{kind}/{name}"
        yield Link.NEIGHBOUR, f"only the timing and {shared}, which {ref} also uses, link them"


@cached_per_case
def list_used_workloads(case: Case, change: Change, path: frozenset[str]) -> frozenset[str]:
    """Return the workloads on the path that a started or stopped one calls, or with which it shares data."""
    client = _find_client(case, change, path)
    return _list_callees(case, client) & path | list_data_peers(case, change, path) if client else frozenset()


def list_data_peers(case: Case, change: Change, path: frozenset[str]) -> frozenset[str]:
    """Return the workloads on the path whose volumes a started or stopped one writes.

    A Job that shares a store with a workload, or a Secret that may name one, is assumed to use the same data.
    """
    if (client := _find_client(case, change, path)) is None:
        return frozenset()
    inputs = _list_claims(client) if any(map(list_claim_writers, client.pods)) else set()
    inputs |= _list_stores(case, client) if change.kind is ChangeKind.JOB else set()
    local = (w for w in case.workloads if w.ref in path and w.namespace == client.namespace)
    return frozenset(w.ref for w in local if inputs & _list_stores(case, w))


def _find_client(case: Case, change: Change, path: frozenset[str]) -> Workload | None:
    edit = change.main_edit
    is_client = str(edit.object) not in path and (is_new_client(case, edit) or is_stop(edit))
    ref = min(edit.workloads) if edit.kind is ChangeKind.JOB else str(edit.object)  # A CronJob stands for its Jobs.
    return case.by_ref.get(ref) if is_client and ref not in path else None


def _iter_links(case: Case, edit: ObjectEdit, workload: Workload, findings: Sequence[Finding]) -> Iterator[str]:
    name, failing = edit.object.short_ref, case.list_unhealthy_pods(workload)
    own = [finding for finding in findings if str(finding.object) == workload.ref]
    if is_refused_by(case, workload, edit):
        yield f"{name} makes the API server refuse the pods of {workload.short_ref}"
    mutated = list_mutated_pods(workload, edit)
    if mutated and (all(pod in failing for pod in mutated) or any(f.cause.record.resource for f in own)):
        yield f"the pods of {workload.short_ref} have differed from their template since"
    if (
        edit.verb == "deleted"
        and (case.symptom_at or case.now) - edit.at <= 2 * MAX_ALERT_DELAY
        and edit.is_current
        and edit.kind is not ChangeKind.ROUTE
        and workload.ref in edit.callers
        and not (failing and workload.surges)
    ):
        yield f"{workload.short_ref} calls {name}"
    reference = re.compile(rf'{edit.object.kind} (?:"|\S+/){re.escape(edit.object.name)}(?![\w.-])', re.IGNORECASE)
    may_remove = any(d.after is None for d in differences) if (differences := list_differences(edit)) else True
    for pod in failing if may_remove and edit.kind in (ChangeKind.CONFIG, ChangeKind.SECRET) else ():
        states = (fields.mapping(container.status, "state", "waiting") for container in pods.containers(pod))
        if any(reference.search(fields.text(o, "message")) for o in (*states, *case.events(pod, "FailedMount"))):
            yield f"the pods of {workload.short_ref} wait for {name}"
    for cause in (finding.cause for finding in own if finding.cause is not Cause.MEMORY_LEAK):
        if cause.record.resource and lowers_limit(edit, cause.record.resource):
            yield f"the change lowered the {cause.record.resource} limit that {workload.short_ref} now reaches"
    if edit.kind is ChangeKind.DNS and any(OWN_DNS_FAILURE in gap for gap in case.evidence.gaps):
        yield OWN_DNS_FAILURE
    for log in case.listen_to(workload) if edit.kind in LOGGED_EFFECTS else ():
        groups = (g for g in log.iter_containing(LOGGED_EFFECTS[edit.kind]) if not is_below_warning(g.line))
        if any(group.count > 1 and log.recency(group.last) >= RECENCY_RECENT for group in groups):
            yield f"{workload.short_ref} logs errors that such a change causes"


def _read_reports(case: Case, failing: Sequence[Object], cause: Cause) -> str:
    """Return why the pods do not run. The scheduler has a reason for every node, and may not name a taint."""
    if cause is Cause.UNSCHEDULABLE_TAINT:
        tolerated = {fields.text(t, "key") for pod in failing for t in fields.items(pod, "spec", "tolerations")}
        nodes = case.evidence.list_objects(kinds.NODE)
        taints = {fields.text(taint, "key") for node in nodes for taint in fields.items(node, "spec", "taints")}
        return repr(sorted(taints - tolerated))
    conditions = [fields.condition(pod, "PodScheduled") for pod in failing if cause is Cause.UNSCHEDULABLE_VOLUME]
    states = [fields.mapping(c.status, "state", "waiting") for pod in failing for c in pods.containers(pod)]
    events = [event for pod in failing for event in case.events(pod, "FailedMount")]
    # These name the pod and its image whatever the problem is.
    specific = (o for o in (*conditions, *states, *events) if not re.search("BackOff|Image", fields.text(o, "reason")))
    return "\n".join(fields.text(report, "message") for report in specific)


def _is_quoted(difference: Difference, text: str) -> bool:
    """Return True if the text has a word that the edit introduced. A plain word or number must be in quotes."""
    if difference.key == "image" or "metadata." in difference.path:
        return False
    before, after = map(_list_words, (difference.before, difference.after))
    words = before - after if "tolerations" in difference.path else after - before
    patterns = (
        (_IN_QUOTES if word.isalpha() or word.isdigit() else _WHOLE_WORD, word) for word in words if word in text
    )
    return any(re.search(pattern.format(re.escape(word)), text) for pattern, word in patterns)


def _list_words(value: object) -> set[str]:
    """Return the words in a field's values, without its keys."""
    if isinstance(value, dict):
        return _list_words([*value.values()])
    if isinstance(value, list):
        return {word for part in value for word in _list_words(part)}
    return set() if value is None else set(_WORD.findall(str(value)))


def _is_stricter(difference: Difference) -> bool:
    """Return True if the edit asks for more replicas or resources, or does more than add a setting or raise a limit."""
    before, after = (fields.quantity(difference._asdict(), side) for side in ("before", "after"))
    if ".requests." in difference.path or difference.key == "replicas":
        return (after or 0) > (before or 0)
    return not is_addition(difference)


def _list_claims(workload: Workload) -> set[str]:
    volumes = (volume for pod in workload.pods for volume in fields.items(pod, "spec", "volumes"))
    names = (fields.text(volume, "persistentVolumeClaim", "claimName") for volume in volumes)
    return {f"{kinds.PERSISTENT_VOLUME_CLAIM.kind}/{workload.namespace}/{name}" for name in names if name}


def _list_stores(case: Case, workload: Workload) -> set[str]:
    """Return the workload's claims and stores. A ConfigMap's addresses are known, so sharing it shows nothing more."""
    stores = get_dependency_graph(case).select(STORES).list_callees(workload.ref, is_direct=True)
    return _list_claims(workload) | {store for store in stores if not store.startswith(f"{kinds.CONFIG_MAP.kind}/")}


def _list_callees(case: Case, client: Workload) -> frozenset[str]:
    """Include the hosts that a script passes to a command-line client, as in ``psql -h db``."""
    containers = pods.all_containers(pod_spec(client.object))
    script = " ".join(word for c in containers for part in ("command", "args") for word in fields.get_strings(c, part))
    named = (s for s in case.services(client.namespace) if fields.name(s) in _HOST_OPTION.findall(script))
    backends = filter(None, (find_service_backend(case, service) for service in named))
    return transitive_callees(build_request_graph(case), client.ref) | {backend.ref for backend in backends}
