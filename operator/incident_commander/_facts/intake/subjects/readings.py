"""Every way in which an alert's labels and selectors may identify its subject, best first.

A label is classified by the words in its name, so ``sloth_service`` and ``upstream_addr`` need no entry of their own.
Labels that route or describe an alert, such as ``team`` and ``topic``, have no reading.
"""

import enum
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import lru_cache

from incident_commander._facts.intake.spelling import Layer, parse_label_name
from incident_commander._facts.intake.subjects.hosts import is_ip_address
from incident_commander._facts.promql.alert_expression import list_selectors
from incident_commander._facts.promql.exporter_labels import find_exporter_labels
from incident_commander._facts.promql.selectors import Selector
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api.incident import Alert


class Rank(enum.IntEnum):
    """How directly a label identifies the subject. Lower is better."""

    DESTINATION = 0
    """The object that the metric explicitly reports on."""
    RELAYED = 1
    """A name or address that a proxy, prober or collector reports on."""
    REPORTER = 2
    """The scrape target."""
    HINT = 3


class Form(enum.IntEnum):
    """The possible meanings of a label value, most specific first."""

    WORKLOAD = 0
    POD = 1
    SERVICE = 2
    UPSTREAM = 3
    ROUTE = 4
    GROUP = 5
    ADDRESS = 6
    APPLICATION = 7
    JOB = 8
    MENTION = 9
    """A name that often means something else, such as an RPC service or a server's nickname."""
    OBJECT = 10
    """The name of a custom resource or component, which identifies a workload only within a namespace."""
    QUEUE = 11


@dataclass(frozen=True, slots=True, order=True)
class Reading:
    """One interpretation of a label. A value that ends in ``*`` is a prefix."""

    rank: Rank
    form: Form
    label: str
    value: str


@dataclass(frozen=True, slots=True)
class Readings:
    """An alert's readings, and the context in which they are looked up."""

    entries: tuple[Reading, ...]
    subject_namespace: str
    """From a label such as ``exported_namespace``. It may not be a Kubernetes namespace."""
    reporter_namespace: str
    logical_namespace: str
    """OpenTelemetry's ``service.namespace``, which applies only if the cluster has such a namespace."""
    path: str
    is_collected: bool
    """Whether the scrape target forwards the metrics of other namespaces."""
    is_about_reporter: bool
    """Whether the expression measures a process or pod itself, even if that is an exporter."""
    has_namespace_filter: bool
    """Whether the expression restricts namespaces without naming a single one."""
    is_check: bool
    """Whether the scrape target checks the addresses in its labels, rather than calling them to serve requests."""


_FORMS = {
    word: form
    for form, words in {
        Form.WORKLOAD: "deployment deploy statefulset daemonset rollout workload scaledobject canary",
        Form.POD: "pod",
        Form.SERVICE: "service svc",
        Form.UPSTREAM: "backend upstream proxy router envoycluster authority destination dst",
        Form.ROUTE: "ingress httproute route",
        Form.GROUP: "consumergroup group consumer subscription durable",
        Form.ADDRESS: "instance target host hostname vhost domain fqdn url addr address ip server serverzone peer",
        Form.APPLICATION: "app application microservice appkubernetesio",
        Form.JOB: "job",
        Form.MENTION: "container grpcservice rpcservice peerservice",
        Form.OBJECT: "name component",
        Form.QUEUE: "queue",
    }.items()
    for word in words.split()
}
"""Forms by the last words of a label's name."""
_UNRELATED_WORDS = compile_lazily(
    r"\b(source|src|client|caller|controller|runbook|dashboard|grafana|repo|alert|rule|team|owner|pagerduty|notify)\b"
)
"""Labels about the caller, the reporting controller or the alert's routing."""
_WORD = compile_lazily(r"[A-Z]?[a-z0-9]+|[A-Z][A-Z0-9]*")
_PLACEHOLDERS = frozenset({"", "unknown", "none", "-", "_", "*"})
_PLATFORM = compile_lazily(r"state-metrics|kubelet|cadvisor|(node|windows|smartctl)[-_]exporter|node-problem-detector")
_COLLECTOR = compile_lazily(
    r"\b(collector|otelcol|alloy|beyla|tempo|grafana-agent|pushgateway|statsd|telegraf|blackbox)\b"
)
_RELAY = compile_lazily(
    r"exporter|probe|ingress|proxy|nginx|traefik|envoy|kong|apisix|caddy|skipper|burrow|minion|gateway"
)
_CHECK = compile_lazily(r"probe|blackbox|uptime|synthetic|gatus|pinger|(?:http|health|url)[-_]?check|checker")
_OWN_METRIC = compile_lazily(r"up$|(scrape|process|go|kube|container)_")
_LITERAL_PATTERN = compile_lazily(r"\^?((?:[-\w/:@]|\\?\.(?![*+]))+)(\.[*+])?\$?")
_MAX_VALUE_LENGTH, _MAX_READINGS = 512, 24


def list_readings(alert: Alert, *, use_expression: bool = True) -> Readings:
    """Return the readings of the alert's labels, and of the matchers that all of its selectors share."""
    selectors = list_selectors(alert) if use_expression else ()
    shared = _find_shared_matchers(selectors)
    if "namespace" in shared and alert.labels.get("namespace") not in (None, shared["namespace"]):
        shared = {}  # The expression never moves an alert out of the namespace in its labels.
    labels = {
        name: value
        for name, value in (shared | alert.labels).items()
        if value.lower() not in _PLACEHOLDERS and len(value) <= _MAX_VALUE_LENGTH
    }
    reporter = " ".join(labels.get(name, "") for name in ("job", "service", "pod", "app"))
    if is_from_platform(labels):
        own = {"instance", "app", "app_kubernetes_io_name", "component", "name", *find_exporter_labels(labels)}
        labels = {name: value for name, value in labels.items() if name not in own}
    entries = sorted(_iter_readings(labels, reporter))
    if not entries:  # A caller or controller is the subject only if nothing else is named.
        labels = {re.sub("^(source|controller)_", "", name): value for name, value in labels.items()} | labels
        entries = sorted(_iter_readings(labels, reporter))
    namespaces = sorted((rank, value) for name, value in labels.items() if (rank := _rank_namespace(name)) is not None)
    return Readings(
        tuple(entries[:_MAX_READINGS]),
        subject_namespace=next((value for rank, value in namespaces if rank < _NamespaceRank.PLAIN), ""),
        reporter_namespace=next((value for rank, value in namespaces if rank in _REPORTER_RANKS), ""),
        logical_namespace=dict(namespaces).get(_NamespaceRank.LOGICAL, ""),
        path=labels.get("path", ""),
        is_collected=_COLLECTOR.search(reporter) is not None,
        is_about_reporter=bool(selectors) and all(_OWN_METRIC.match(selector.metric or "") for selector in selectors),
        is_check="://" in labels.get("instance", "")
        or any(map(_CHECK.search, (reporter, *(selector.metric or "" for selector in selectors)))),
        has_namespace_filter=any(
            _rank_namespace(matcher.label) is not None and matcher.label not in labels
            for selector in selectors
            for matcher in selector.matchers
            if matcher.value not in (".*", ".+", *_PLACEHOLDERS)
        ),
    )


def is_from_platform(labels: Mapping[str, str]) -> bool:
    """Return True if the series comes from an exporter of Kubernetes objects or nodes."""
    return _PLATFORM.search(f"{labels.get('job', '')} {labels.get('service', '')}") is not None


def _iter_readings(labels: Mapping[str, str], reporter: str) -> Iterator[Reading]:
    is_collected = _COLLECTOR.search(reporter) is not None
    is_relayed = is_collected or _RELAY.search(reporter) is not None
    for label, value in labels.items():
        rank, form = _classify_value(label, value)
        if form is None:
            continue
        if label == "instance":
            # Without a pod label, a probe's service label was set by the rule's author and takes precedence.
            is_remote = "://" in value or "blackbox" in reporter or (is_relayed and value[0].isalpha())
            is_remote = is_remote and "pod" in labels
        elif rank is Rank.REPORTER:
            # With honorLabels, a proxy's own service label replaces the scrape target's.
            is_remote = is_relayed and form is Form.SERVICE and re.search(r"[@|._/]", value) is not None
        else:
            is_remote = (
                (is_relayed and form in (Form.UPSTREAM, Form.ROUTE, Form.GROUP, Form.ADDRESS))
                or (is_collected and form <= Form.MENTION)
                or (form is Form.GROUP and label != "group")
                or (form in (Form.UPSTREAM, Form.SERVICE) and re.search(r"[@|]|[-_/.]\d+$", value) is not None)
            )
        yield Reading(min(rank, Rank.RELAYED) if is_remote else rank, form, label, value)


def _classify_value(label: str, value: str) -> tuple[Rank, Form | None]:
    """Classify a label by its name, corrected for whether its value looks like an address."""
    rank, form = _classify_label(label)
    if value.startswith("/"):
        return rank, None
    if form is None and (".svc" in value or (label == "node" and ("@" in value or is_ip_address(value)))):
        return Rank.HINT, None if _UNRELATED_WORDS.search(" ".join(_split_words(label))) else Form.ADDRESS
    if form is Form.ADDRESS and label != "instance" and "." not in value and ":" not in value:
        return Rank.HINT, Form.MENTION if label.endswith(
            ("server", "target", "host", "hostname")
        ) and label != "vhost" else None
    return rank, form


@lru_cache(maxsize=4096)
def _classify_label(label: str) -> tuple[Rank, Form | None]:
    words, parsed = _split_words(label), parse_label_name(label)
    if not words or _UNRELATED_WORDS.search(" ".join(words)):
        return Rank.HINT, None
    if words[-1] in ("name", "id") and words[:-1] not in ([], ["exported"]):
        words.pop()
    noun = next((noun for size in (3, 2, 1) if (noun := "".join(words[-size:])) in _FORMS), "")
    form = Form.SERVICE if parsed is not None and parsed.concept == "service" else _FORMS.get(noun)
    if words[0] == "app" and noun == "instance":
        return Rank.HINT, Form.OBJECT  # app.kubernetes.io/instance names a release.
    if noun == "app" or (form is not None and form >= Form.MENTION):
        return Rank.DESTINATION if words[0] == "destination" else Rank.HINT, form
    if words[0] in ("exported", "destination", "dest", "dst", "k8s"):
        return Rank.DESTINATION, form
    if noun in ("ingress", "httproute", "scaledobject", "consumergroup"):
        return Rank.DESTINATION, form
    is_scrape_label = parsed is not None and parsed.concept not in ("application", "scraped", "host", "job")
    return Rank.REPORTER if is_scrape_label else Rank.HINT, form


class _NamespaceRank(enum.IntEnum):
    CALLED = 0
    EXPORTED = 1
    OTHER = 2
    PLAIN = 3
    SCRAPED = 4
    LOGICAL = 5


_REPORTER_RANKS = (_NamespaceRank.PLAIN, _NamespaceRank.SCRAPED)
_NAMESPACE_RANKS = {
    Layer.CALLED: _NamespaceRank.CALLED,
    Layer.EXPORTED: _NamespaceRank.EXPORTED,
    Layer.RESOURCE: _NamespaceRank.OTHER,
    Layer.PLAIN: _NamespaceRank.PLAIN,
    Layer.SCRAPED: _NamespaceRank.SCRAPED,
}


@lru_cache(maxsize=4096)
def _rank_namespace(label: str) -> _NamespaceRank | None:
    """Return the precedence of a label that names a namespace, or None for any other label."""
    if (parsed := parse_label_name(label)) is not None:
        return {"namespace": _NAMESPACE_RANKS[parsed.layer], "place": _NamespaceRank.LOGICAL}.get(parsed.concept)
    words = _split_words(label)
    is_namespace = not {"namespace", "ns"}.isdisjoint(words[-2:]) and not _UNRELATED_WORDS.search(" ".join(words))
    return _NamespaceRank.OTHER if is_namespace else None


def _split_words(label: str) -> list[str]:
    return [word.lower() for word in _WORD.findall(label)]


def _find_shared_matchers(selectors: tuple[Selector, ...]) -> dict[str, str]:
    """Return the literal values and prefixes that every selector requires."""
    required = [set(_iter_required_values(selector)) for selector in selectors]
    return dict(sorted(set.intersection(*required))) if required else {}


def _iter_required_values(selector: Selector) -> Iterator[tuple[str, str]]:
    for matcher in selector.matchers:
        if matcher.label.startswith("__"):
            continue
        if matcher.operator == "=":
            yield matcher.label, matcher.value
        elif matcher.operator == "=~" and (match := _LITERAL_PATTERN.fullmatch(matcher.value)):
            yield matcher.label, match[1].replace("\\", "") + ("*" if match[2] else "")
