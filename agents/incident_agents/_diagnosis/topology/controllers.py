"""Find the controller responsible for a taint, driver, class or custom resource.

Controllers are matched by keywords in their workload and image names: ``ebs.csi.aws.com`` matches
``aws-ebs-csi-driver``. A few roles have explicit patterns.
"""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._lazy_regex import compile_lazily

CLOUD, AUTOSCALER, METRICS, BALANCER = "cloud controller", "autoscaler of nodes", "metrics", "load balancer"
"""Controller roles whose names vary by vendor."""

_ROLE_PATTERNS = {
    CLOUD: re.compile(r"cloud-(controller|node|provider)|(^|[ -])ccm\b|external-cloud-volume"),
    AUTOSCALER: re.compile(r"cluster-?autoscaler|karpenter|machine-controller-manager"),
    METRICS: re.compile(r"metrics-server|metrics-(adapter|apiserver)|prometheus-adapter|\bkeda\b|cluster-agent"),
    BALANCER: re.compile(r"load-?balancer|metallb|kube-vip|cloud-(controller|provider)|(^|[ -])ccm\b|purelb|porter"),
}
_GENERIC_WORD = compile_lazily(
    r"com|io|net|org|dev|sh|(x-)?k8s|kubernetes|node|storage|drivers?|cloud|cluster|local|controller|operator|"
    r"(agent-)?not-ready|agent|provisioner|startup(-taint)?|unregistered|uninitialized|v1|apps?"
)
"""Generic words in API group, taint and driver names."""
_WEAK = frozenset(("csi", "ingress", "aws", "azure", "gcp", "gke"))
"""Keywords that break ties but are not sufficient for a match."""
_MIN_SUBSTRING_LENGTH = 4


@cached_per_case
def find_controllers(case: Case, key: str) -> Iterator[Workload]:
    """Yield the workloads that best match a controller role or name, DaemonSets last."""
    if key in _ROLE_PATTERNS:
        matches = [w for w in case.workloads if _ROLE_PATTERNS[key].search(build_search_text(case, w))]
    else:
        keywords = {word for word in re.split(r"[./:_]", key.lower()) if word and not _GENERIC_WORD.fullmatch(word)}
        scored = [
            (sum(_weight(word) for word in keywords if _has_keyword(build_search_text(case, w), word)), w)
            for w in case.workloads
        ]
        best = max((weight for weight, _ in scored), default=0)
        matches = [w for weight, w in scored if weight == best] if best >= _weight("") else []
    yield from sorted(matches, key=lambda w: w.kind == "DaemonSet")


def find_resource_controllers(case: Case, obj: Object) -> list[Workload]:
    """Return a custom resource's controllers by API group, excluding the similarly named workloads they manage."""
    group = fields.text(obj, "apiVersion").partition("/")[0]
    return [w for w in find_controllers(case, group) if _CONTROLS.search(build_search_text(case, w)) is not None]


def is_controller(case: Case, workload: Workload) -> bool:
    """Return True for an operator, controller or manager, whose errors usually concern the objects it manages."""
    return _CONTROLS.search(build_search_text(case, workload)) is not None


_CONTROLS = compile_lazily(r"operator|controller|manager")


@cached_per_case
def build_search_text(case: Case, workload: Workload) -> str:
    """Return the workload's name and untagged image names as one lowercase string, for keyword matching."""
    spec = fields.mapping(workload.object, "spec", "template", "spec") or fields.mapping(workload.object, "spec")
    images = (fields.text(c, "image").partition("@")[0] for c in fields.items(spec, "containers"))
    return " ".join((workload.name, *(re.sub(r":[\w.-]+$", "", image) for image in images))).lower()


def _weight(word: str) -> int:
    """Return a keyword's match score. Common words such as ``csi`` or ``aws`` score too little to match alone."""
    return 1 if word in _WEAK else 3


def _has_keyword(text: str, word: str) -> bool:
    """Return True if the text contains the keyword. A short one must start or end a word, to limit chance matches."""
    if len(word) >= _MIN_SUBSTRING_LENGTH:
        return word in text
    return any(part.startswith(word) or part.endswith(word) for part in re.split(r"[^a-z0-9]", text))


_STARTUP_TAINT = compile_lazily(
    r"(?!node\.kubernetes\.io/).+(uninitialized|not-?ready|unregistered|start-?up[\w-]*|initiali[sz]ing)"
)


def find_startup_taint(node: Object) -> str:
    """Return the key of a startup taint that is still on the node, or an empty string."""
    keys = (fields.text(taint, "key") for taint in fields.items(node, "spec", "taints"))
    return next(filter(is_startup_taint, keys), "")


def is_startup_taint(taint: str) -> bool:
    """Return True for a startup taint, which a controller removes once the node is initialised."""
    return _STARTUP_TAINT.fullmatch(taint) is not None


def find_taint_removers(case: Case, node: Object) -> list[Workload]:
    """Return the controllers responsible for removing the node's startup taint."""
    key = find_startup_taint(node)
    if not key:
        return []
    return find_controllers(case, CLOUD if key.startswith("node.cloudprovider.kubernetes.io/") else key)


_METRICS_UNAVAILABLE = compile_lazily(
    r"metrics API: .{0,200}(could not find the requested resource|currently unable|no matches for|not found|unavail)"
    r"|(could not find the requested resource|currently unable to handle the request) \(\w+ [\w.]*metrics\.k8s\.io"
    r"|no known available metric versions|metrics not available yet",
    re.IGNORECASE,
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/podautoscaler/metrics/client.go"""


def advise_on_missing_metrics(case: Case, message: str) -> tuple[str, list[Workload]]:
    """Return advice for an HPA that cannot reach the metrics API, and the unhealthy metrics servers."""
    if _METRICS_UNAVAILABLE.search(message) is None:
        return "", []
    servers = find_controllers(case, METRICS)
    unhealthy = [w for w in servers if case.list_unhealthy_pods(w) or not w.ready]
    if unhealthy:
        return f"Fix {unhealthy[0].ref}: it serves the metrics API and is unhealthy.", unhealthy
    if not servers and case.evidence.pasted:
        return (
            "Run `kubectl get apiservices | grep metrics`. If the API is missing, install its provider (metrics-server "
            "for CPU and memory, an adapter for others). If it is unavailable, check the provider's pods."
        ), []
    if not servers:
        return (
            "Install a metrics API provider (metrics-server for CPU and memory, an adapter for others): none was "
            "found. Then check: `kubectl get apiservices | grep metrics`"
        ), []
    return f"Check why the API server cannot reach {servers[0].ref}: `kubectl get apiservices | grep metrics`", []
