"""Candidate targets derived from an alert's labels, most likely first.

Labels that describe the exporter itself (``job``, ``instance``, and its pod, container, service and namespace) are
ignored.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache

from incident_commander._facts.intake.spelling import Layer, parse_label_name
from incident_commander._facts.intake.subjects.record import RESOLVED_TARGET, get_recorded_target
from incident_commander._facts.promql.alert_expression import list_selectors
from incident_commander._facts.promql.exporter_labels import find_exporter_labels
from incident_commander.api import kinds
from incident_commander.api.evaluation import is_data_source_alert, is_measured
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import DNS_LABEL, SERVICE_DNS_NAME

_WORKLOADS = {
    "deployment": kinds.DEPLOYMENT,
    "statefulset": kinds.STATEFUL_SET,
    "daemonset": kinds.DAEMON_SET,
    "rollout": kinds.ROLLOUT,
    "replicaset": kinds.REPLICA_SET,
    "cronjob": kinds.CRON_JOB,
    "job": kinds.JOB,
    "horizontalpodautoscaler": kinds.HORIZONTAL_POD_AUTOSCALER,
    "persistentvolumeclaim": kinds.PERSISTENT_VOLUME_CLAIM,
    "poddisruptionbudget": kinds.POD_DISRUPTION_BUDGET,
}
_SERVING = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.SERVICE)
"""The kinds to try when an alert gives only an application name."""
TARGET_LABELS = (
    "namespace",
    *(label if label != "job" else "job_name" for label in _WORKLOADS),
    "hpa",
    "resourcequota",
    "workload",
    "workload_type",
    "pod",
    "container",
    "service",
    "node",
    "nodename",
)
"""The common target labels. ``spelling`` handles their variants."""

_CANONICAL_LABELS = {"scraped": "job", "job": "job_name"}
"""The usual label for each concept that is not named after it."""
_SCRAPE_TARGET_CONCEPTS = ("pod", "container", "service")
_SUBJECT_CONCEPTS = frozenset({"namespace", "pod", "service", "workload", *_WORKLOADS})

_MAX_NAME_LENGTH = 253
_SUBDOMAIN = re.compile(rf"{DNS_LABEL}(\.{DNS_LABEL})*")
_LABEL = re.compile(DNS_LABEL)
_GENERATED_POD_NAME = re.compile(r"(.+)-[bcdfghjklmnpqrstvwxz2456789]{5}")
"""Pods of ReplicaSets, DaemonSets and Jobs: owner, dash, five characters of apimachinery's safe alphabet."""
_REPLICA_SET_NAME = re.compile(r"(.+)-[bcdfghjklmnpqrstvwxz2456789]{6,10}")
_SCHEDULED_JOB_NAME = re.compile(r"(.+)-[0-9]{8,9}")
"""A CronJob's Job names end in the scheduled Unix time in minutes (pkg/controller/cronjob, ``getJobName``)."""
_STATEFUL_POD_NAME = re.compile(r"(.+)-(0|[1-9][0-9]*)")
_NON_HOST_PARTS = re.compile(r"^[a-z]+://|(?::[0-9]+)?(?:/.*)?$")
"""The scheme, port and path around the host in an address or URL."""
_ADDRESS = re.compile(r"[0-9.]+|[0-9a-f:]*:[0-9a-f:.]*")


@dataclass(frozen=True, slots=True)
class Candidates:
    """The possible targets of an alert. The caller checks which exist.

    ``namespace`` is None if the alert is cluster-scoped or names none. ``refs`` are in order of precedence, without
    UIDs. In case they are already deleted, a pod is followed by the owners its name suggests (also in ``suggested``)
    and a Job by its CronJob. ``guesses`` come from an application name or host and apply only if they exist.
    ``address`` is a possible node IP, set only if nothing else is named.
    """

    namespace: str | None
    refs: tuple[TargetRef, ...]
    suggested: tuple[TargetRef, ...] = ()
    guesses: tuple[TargetRef, ...] = ()
    address: str = ""


def get_candidates(labels: Mapping[str, str]) -> Candidates:
    """Return the objects that the labels name."""
    subject = _apply_own_namespace(_drop_exporter_labels(labels))
    namespace = subject.get("namespace") or subject.get("place", "")
    if not _LABEL.fullmatch(namespace):
        namespace = ""
    refs = list(_iter_namespaced_refs(subject, namespace)) if namespace else []
    node = subject.get("node", "")
    if _is_name(node):
        refs.append(_build_ref(kinds.NODE, None, node))
    suggested = {(kind.kind, name) for kind, name in suggested_owners(subject.get("pod", ""))}
    unique = tuple(dict.fromkeys(refs))
    guesses = tuple(_guess_targets(subject, namespace)) if not unique else ()
    if guesses and guesses[0].namespace:
        namespace = guesses[0].namespace
    host = _extract_host(subject.get("instance", "")) if not unique and not guesses else ""
    address = host if _ADDRESS.fullmatch(host) else ""
    suggestions = tuple(ref for ref in unique if (ref.kind, ref.name) in suggested)
    return Candidates(namespace or None, unique, suggestions, guesses, address)


def find_alert_targets(alert: Alert) -> Candidates:
    """Return the alert's candidate targets, or none if it fires only because of missing data or a query error.

    An alert that resolves for lack of data keeps its targets, so that it reaches its Incident.
    """
    # The metrics of Argo Rollouts identify a Rollout only by the label "name".
    is_rollout = "name" in alert.labels and any((s.metric or "").startswith("rollout_") for s in list_selectors(alert))
    targets = get_candidates({"kind": "Rollout"} | alert.labels if is_rollout else alert.labels)
    if not (targets.refs or targets.guesses or targets.address):
        targets = _infer_from_expression(alert, targets)
    return Candidates(targets.namespace, ()) if is_unevaluated(alert) else targets


def get_alert_candidates(alert: Alert) -> Candidates:
    """Return the target that the gateway recorded on a stored alert, or else the objects that its labels name."""
    if RESOLVED_TARGET not in alert.annotations:
        return get_candidates(alert.labels)
    target = get_recorded_target(alert)
    return Candidates(target.namespace, (target,)) if target is not None else Candidates(None, ())


def is_unevaluated(alert: Alert) -> bool:
    """Return True if the alert fires only because of missing data or a query error."""
    return is_data_source_alert(alert) or (alert.status is AlertStatus.FIRING and not is_measured(alert))


def _infer_from_expression(alert: Alert, labelled: Candidates) -> Candidates:
    """Recover labels that an aggregation dropped from the equality matchers, if all selectors agree.

    The expression never moves an alert out of the namespace in its labels.
    """
    inferred = {
        get_candidates(alert.labels | {m.label: m.value for m in selector.matchers if m.operator == "="})
        for selector in list_selectors(alert)
    }
    namespaces = {entry.namespace for entry in inferred}
    if len(namespaces) != 1 or labelled.namespace not in (None, *namespaces):
        return labelled
    first, *others = inferred
    guesses = tuple(ref for ref in (*first.refs, *first.guesses) if ref.namespace == first.namespace)
    return replace(labelled, namespace=first.namespace, guesses=() if others else guesses)


def _apply_own_namespace(subject: dict[str, str]) -> dict[str, str]:
    """Prefer an object's own namespace label. If it differs, the plain namespace and its objects are the reporter's."""
    for concept in _WORKLOADS:
        namespace = subject.get(f"{concept} namespace", "")
        if concept in subject and _LABEL.fullmatch(namespace) and namespace != subject.get("namespace"):
            return {"namespace": namespace, concept: subject[concept], "node": subject.get("node", "")}
    return subject


def _iter_namespaced_refs(labels: Mapping[str, str], namespace: str) -> Iterator[TargetRef]:
    """Yield the workloads, pod and Service that an alert's labels name, with their likely owners."""
    for label, kind in _WORKLOADS.items():
        if _is_name(name := labels.get(label, "")):
            yield _build_ref(kind, namespace, name)
            if kind == kinds.JOB and (of_cron_job := _SCHEDULED_JOB_NAME.fullmatch(name)):
                yield _build_ref(kinds.CRON_JOB, namespace, of_cron_job[1])
    workload = _WORKLOADS.get(labels.get("kind", "").lower())
    if workload is not None and _is_name(name := labels.get("workload") or labels.get("named", "")):
        yield _build_ref(workload, namespace, name)
    if _is_name(pod := labels.get("pod", "")):
        yield _build_ref(kinds.POD, namespace, pod)
        for kind, name in suggested_owners(pod):
            yield _build_ref(kind, namespace, name)
    if _is_name(name := labels.get("service", "")):
        yield _build_ref(kinds.SERVICE, namespace, name)


def _guess_targets(labels: Mapping[str, str], namespace: str) -> Iterator[TargetRef]:
    """Yield possible alert targets from indirect labels, such as a host, application or container name."""
    hosts = [_extract_host(labels.get(concept, "")) for concept in ("instance", "service", "host")]
    if inside := next(filter(None, map(SERVICE_DNS_NAME.fullmatch, hosts)), None):
        yield _build_ref(kinds.SERVICE, inside[2], inside[1])
        return
    for concept in ("workload", "application", "scraped", "container") if namespace else ():
        name = labels.get(concept, "").rsplit("/", 1)[-1]  # OpenTelemetry's job: NAMESPACE/SERVICE
        if _is_name(name):
            yield from (_build_ref(kind, namespace, name) for kind in _SERVING)
    for host in (hosts[0], hosts[2]):
        if _is_name(host) and not _ADDRESS.fullmatch(host):
            yield _build_ref(kinds.NODE, None, host)


def _extract_host(address: str) -> str:
    return _NON_HOST_PARTS.sub("", address).strip("[]")


def suggested_owners(pod: str) -> Iterator[tuple[Kind, str]]:
    """Yield a pod's possible owners based on its generated name, nearest first."""
    if match := _GENERATED_POD_NAME.fullmatch(pod):
        yield kinds.REPLICA_SET, match[1]
        if of_deployment := _REPLICA_SET_NAME.fullmatch(match[1]):
            yield kinds.DEPLOYMENT, of_deployment[1]
        yield kinds.DAEMON_SET, match[1]
        yield kinds.JOB, match[1]
        if of_cron_job := _SCHEDULED_JOB_NAME.fullmatch(match[1]):
            yield kinds.CRON_JOB, of_cron_job[1]
    if match := _STATEFUL_POD_NAME.fullmatch(pod):
        yield kinds.STATEFUL_SET, match[1]


def _drop_exporter_labels(labels: Mapping[str, str]) -> dict[str, str]:
    """Return label values by concept (see ``spelling``), without those that describe the exporter."""
    layers: dict[Layer, dict[str, str]] = {}
    for name, layer, concept in _parse_label_names(tuple(labels)):
        if labels[name]:
            layers.setdefault(layer, {})[concept] = labels[name]
    subject: dict[str, str] = {}
    for layer in sorted(layers):
        if subject and layer is not Layer.SCRAPED and not _SUBJECT_CONCEPTS.isdisjoint(layers[layer]):
            # This layer names the metric's subject, so lower layers describe the scrape target.
            subject = {name: value for name, value in subject.items() if name not in _SCRAPE_TARGET_CONCEPTS}
        subject |= layers[layer]
    if any(layer > Layer.PLAIN and not _SUBJECT_CONCEPTS.isdisjoint(values) for layer, values in layers.items()):
        subject.pop("scraped", None)
        return subject
    canonical = {_CANONICAL_LABELS.get(concept, concept): value for concept, value in subject.items()}
    dropped = find_exporter_labels({**labels, **canonical})
    return {name: value for name, value in subject.items() if _CANONICAL_LABELS.get(name, name) not in dropped}


@lru_cache(maxsize=256)
def _parse_label_names(names: tuple[str, ...]) -> Sequence[tuple[str, Layer, str]]:
    """Return the recognised label names with layer and concept. Cached, since a rule's alerts share names.

    Within a layer the shortest lower-case spelling comes last, so it wins.
    """
    ranked = sorted(names, key=lambda name: (-len(name), name))
    known = [(name, *parsed) for name in ranked if (parsed := parse_label_name(name)) is not None]
    # Without a kind, "owner" is a team and "controller" is a part of the application.
    has_kind = any(concept == "kind" for _, _, concept in known)
    return [entry for entry in known if has_kind or entry[0].lower() not in ("owner", "controller")]


def _is_name(text: str) -> bool:
    """Return True if the text is a valid object name, and therefore safe in a URL."""
    return len(text) <= _MAX_NAME_LENGTH and _SUBDOMAIN.fullmatch(text) is not None


def _build_ref(kind: Kind, namespace: str | None, name: str) -> TargetRef:
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name)
