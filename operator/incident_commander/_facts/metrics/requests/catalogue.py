"""The known families of request metrics, as data, in order of preference."""

import enum
from collections.abc import Iterator
from dataclasses import dataclass, replace

from incident_commander._facts.metrics.symptoms.outcomes import GRPC_CLIENT_ERROR_NUMBERS
from incident_commander._facts.promql.syntax import Matcher

HEALTH_PATHS = (
    "(GET )?(/api|/v[0-9]|/-|/q)*"
    "/(health(z|y|-?check|/live|/ready)?|livez|readyz?|(live|readi)ness|ping|metrics|actuator.*)/?"
)
"""Conventional routes of health checks and scrapes. The slash is required: a scrape adds ``endpoint="metrics"``."""
CILIUM_PREFIX = "[a-z0-9-]+/[a-z0-9.-]+/"
"""The namespace and name of a CiliumEnvoyConfig, which begin the names of its Envoy clusters."""
PROBE_SUCCESS, PROBE_STATUS = "probe_success", "probe_http_status_code"


class Naming(enum.Enum):
    """How a label's value refers to a workload. The values appear in the reference page."""

    POD = "POD"
    WORKLOAD = "WORKLOAD"
    JOB = "NAMESPACE/WORKLOAD"
    RESOLVED_JOB = "[SERVICE_NAMESPACE/]SERVICE_NAME"
    SERVICE = "SERVICE"
    TRAEFIK = (
        "NAMESPACE-SERVICE-PORT@PROVIDER, NAMESPACE-INGRESSROUTE-HASH@kubernetescrd, "
        "NAMESPACE_INGRESSROUTE_N_lb@kubernetescrd, NAMESPACE_…_NAMESPACE_SERVICE_PORT@kubernetescrd, "
        "httproute-NAMESPACE-ROUTE-gw-…-svc-NAMESPACE-SERVICE-N@kubernetesgateway, "
        "NAMESPACE-INGRESS-SERVICE-PORT@kubernetesingressnginx"
    )
    TRAEFIK_FILE = "SERVICE@file"
    HAPROXY = "NAMESPACE_SERVICE_PORT, NAMESPACE_svc_SERVICE_PORT"
    ENVOY = "NAMESPACE_SERVICE_PORT, httproute/NAMESPACE/ROUTE/rule/N"
    CILIUM = "CONFIG_NAMESPACE/CONFIG/NAMESPACE_SERVICE_PORT"
    URL = "SERVICE.NAMESPACE[.svc][:PORT][/PATH], INGRESS_HOST/INGRESS_PATH"
    LOCAL_URL = "SERVICE[:PORT][/PATH]"


@dataclass(frozen=True, slots=True)
class Identity:
    """One way in which labels identify the server. Without ``namespace_label``, the name includes the namespace."""

    name: str
    namespace_label: str
    label: str
    naming: Naming
    pod_label: str = ""
    matchers: tuple[Matcher, ...] = ()
    is_common: bool = False
    """Whether diagnosis and reports query it without first checking that it exists."""
    owner_labels: tuple[str, str] | None = None
    """The labels of ``target_info`` for the namespace and the pod, if only that metric shows whose job ``label`` is."""


@dataclass(frozen=True, slots=True)
class Status:
    """A label that holds the outcome, with patterns for the server's failures and the client's errors."""

    label: str
    failure: str = "5.."
    client_error: str = "4.."
    other: str = "[0-4][0-9xX]{2}|0|other|UNKNOWN"
    """The remaining known values. Any further value could be a failure that is not counted."""


class Shape(enum.Enum):
    """The metric types of a family."""

    COUNTERS = enum.auto()
    """A counter, and a histogram or summary."""
    MOVING_AVERAGE = enum.auto()
    """A counter, and a latency gauge over the last 1,024 requests. Its samples lag and are not independent."""
    PROBE = enum.auto()
    """Two gauges. Each sample is one request."""


@dataclass(frozen=True, slots=True)
class Family:
    """The request metrics of one exporter. ``latency`` is a gauge, or the base name of a histogram or summary."""

    name: str
    title: str
    requests: str
    latency: str
    statuses: tuple[Status, ...]
    identities: tuple[Identity, ...]
    seconds_per_unit: float = 1.0
    path_labels: tuple[str, ...] = ()
    exclusions: tuple[Matcher, ...] = ()
    """Matchers that leave out the health checks that no path identifies."""
    shape: Shape = Shape.COUNTERS
    spelling: str = ""
    """The prefix of ``name``, if the family is another one as an OTLP receiver spells it."""


SCRAPED = Identity("pod", "namespace", "pod", Naming.POD, "pod", is_common=True)
_OPENTELEMETRY = (
    SCRAPED,
    Identity("pushed", "k8s_namespace_name", "k8s_pod_name", Naming.POD, "k8s_pod_name"),
    Identity("service", "k8s_namespace_name", "service_name", Naming.WORKLOAD, "", (Matcher("k8s_pod_name", "=", ""),)),
    Identity("job", "", "job", Naming.JOB, "", (Matcher("k8s_namespace_name", "=", ""), Matcher("pod", "=", ""))),
    Identity("exported-job", "", "exported_job", Naming.JOB, "", (Matcher("k8s_namespace_name", "=", ""),)),
    *(
        # Without an instance, the pods of a job overwrite each other's samples.
        Identity(
            name,
            "",
            f"{prefix}job",
            Naming.RESOLVED_JOB,
            matchers=(Matcher("k8s_namespace_name", "=", ""), Matcher(f"{prefix}instance", "!=", "")),
            owner_labels=("k8s_namespace_name", "k8s_pod_name"),
        )
        for name, prefix in (("target-info", ""), ("exported-target-info", "exported_"))
    ),
)
_OPENTELEMETRY_ON_DEMAND = tuple(replace(identity, is_common=False) for identity in _OPENTELEMETRY)
_ISTIO = tuple(
    Identity(
        reporter,
        "destination_workload_namespace",
        "destination_workload",
        Naming.WORKLOAD,
        pod_label,
        (Matcher("reporter", "=", reporter),),
        is_common=reporter != "source",
    )
    for reporter, pod_label in (("destination", "pod"), ("waypoint", ""), ("source", ""))
)
_ENVOY = (
    Identity("gateway", "", "envoy_cluster_name", Naming.ENVOY),
    Identity("cilium", "", "envoy_cluster_name", Naming.CILIUM),
    Identity("local", "namespace", "envoy_cluster_name", Naming.SERVICE),
)
_ENVOY_CLASS = Status("envoy_response_code_class", "5", "4", "[1-4]")
GRPC_FAILURE_NUMBERS, GRPC_FAILURE_NAMES = "2|4|13|14|15", "Unknown|DeadlineExceeded|Internal|Unavailable|DataLoss"
_GRPC_NUMBERS = GRPC_FAILURE_NUMBERS, GRPC_CLIENT_ERROR_NUMBERS, "[0-9]+"
_GRPC_NAMES = (
    GRPC_FAILURE_NAMES,
    "Canceled|InvalidArgument|NotFound|AlreadyExists|PermissionDenied|FailedPrecondition|OutOfRange|Unauthenticated",
    "OK|ResourceExhausted|Aborted|Unimplemented",
)
_GRPC_HEALTH = "grpc.health.v1.Health"
_LIBRARY_STATUSES = (Status("code"), Status("status"), Status("status_code"))
_LIBRARY_PATHS = ("path", "handler", "route", "endpoint", "exported_endpoint", "uri", "url")

_DOTTED_LABELS = {
    label.replace(".", "_"): label
    for label in (
        *("k8s.namespace.name", "k8s.pod.name", "service.name"),
        *("http.response.status_code", "http.route", "rpc.response.status_code", "rpc.method"),
        *("http.status_code", "http.target", "rpc.grpc.status_code", "rpc.service"),
    )
}
_PUSHED_HISTOGRAMS = (
    "opentelemetry",
    "opentelemetry-old",
    "opentelemetry-rpc",
    "opentelemetry-grpc",
    "micrometer-otlp",
)
_UNSUFFIXED_COUNTERS = ("envoy-sidecar", "ingress-nginx", "envoy")
"""``envoy-codes`` is left out: Envoy has its own ``envoy_cluster_upstream_rq_total``, which has no status."""


def _respell(family: Family, spelling: str, requests: str, latency: str) -> Family:
    identities = tuple(replace(identity, is_common=False) for identity in family.identities)
    name = f"{spelling}-{family.name}"
    return replace(family, name=name, spelling=spelling, requests=requests, latency=latency, identities=identities)


def _restore_dots(family: Family) -> Family:
    def restore(label: str) -> str:
        return _DOTTED_LABELS.get(label, label)

    def restore_matchers(matchers: tuple[Matcher, ...]) -> tuple[Matcher, ...]:
        return tuple(matcher._replace(label=restore(matcher.label)) for matcher in matchers)

    identities = tuple(
        replace(
            i,
            namespace_label=restore(i.namespace_label),
            label=restore(i.label),
            pod_label=restore(i.pod_label),
            matchers=restore_matchers(i.matchers),
            owner_labels=i.owner_labels and (restore(i.owner_labels[0]), restore(i.owner_labels[1])),
        )
        for i in family.identities
    )
    return replace(
        family,
        statuses=tuple(replace(status, label=restore(status.label)) for status in family.statuses),
        identities=identities,
        path_labels=tuple(map(restore, family.path_labels)),
        exclusions=restore_matchers(family.exclusions),
    )


def _iter_spellings(family: Family) -> Iterator[Family]:
    """Yield a family, and its other names after a receiver has translated it from OTLP."""
    yield family
    if family.name in _PUSHED_HISTOGRAMS:
        bare, _, unit = family.latency.rpartition("_")
        dotted = bare.replace("_", ".")
        yield _respell(family, "unsuffixed", f"{bare}_count", bare)
        yield _restore_dots(_respell(family, "utf8", f"{dotted}_{unit}_count", f"{dotted}_{unit}"))
        yield _restore_dots(_respell(family, "untranslated", f"{dotted}_count", dotted))
    if family.name in _UNSUFFIXED_COUNTERS:
        yield _respell(family, "otlp", f"{family.requests}_total", family.latency)


# The conventions spell codes as DEADLINE_EXCEEDED, and otelgrpc 0.65 as DeadlineExceeded.
_RPC_STATUS = Status(
    "rpc_response_status_code",
    f"{GRPC_FAILURE_NAMES}|UNKNOWN|DEADLINE_EXCEEDED|INTERNAL|UNAVAILABLE|DATA_LOSS",
    "(?i:cancell?ed|invalid_?argument|not_?found|already_?exists|permission_?denied|failed_?precondition"
    "|out_?of_?range|unauthenticated)",
    "(?i:ok|resource_?exhausted|aborted|unimplemented)",
)

_EXPORTED_FAMILIES = (
    Family(
        "opentelemetry",
        "OpenTelemetry, ASP.NET Core",
        "http_server_request_duration_seconds_count",
        "http_server_request_duration_seconds",
        (Status("http_response_status_code"),),
        _OPENTELEMETRY,
        path_labels=("http_route",),
    ),
    Family(
        "opentelemetry-old",
        "OpenTelemetry, old HTTP conventions",
        "http_server_duration_milliseconds_count",
        "http_server_duration_milliseconds",
        (Status("http_status_code"),),
        _OPENTELEMETRY,
        seconds_per_unit=0.001,
        path_labels=("http_route", "http_target"),
    ),
    Family(
        "opentelemetry-rpc",
        "OpenTelemetry gRPC",
        "rpc_server_duration_milliseconds_count",
        "rpc_server_duration_milliseconds",
        (Status("rpc_grpc_status_code", *_GRPC_NUMBERS),),
        _OPENTELEMETRY,
        seconds_per_unit=0.001,
        exclusions=(Matcher("rpc_service", "!=", _GRPC_HEALTH),),
    ),
    Family(
        "opentelemetry-grpc",
        "OpenTelemetry gRPC",
        "rpc_server_call_duration_seconds_count",
        "rpc_server_call_duration_seconds",
        (_RPC_STATUS,),
        _OPENTELEMETRY_ON_DEMAND,
        exclusions=(Matcher("rpc_method", "!~", f"{_GRPC_HEALTH}/.*"),),
    ),
    Family(
        "micrometer",
        "Micrometer, Spring Boot",
        "http_server_requests_seconds_count",
        "http_server_requests_seconds",
        (Status("status"),),
        _OPENTELEMETRY,
        path_labels=("uri",),
    ),
    Family(
        "micrometer-otlp",
        "Micrometer over OTLP",
        "http_server_requests_milliseconds_count",
        "http_server_requests_milliseconds",
        (Status("status"),),
        _OPENTELEMETRY_ON_DEMAND,
        seconds_per_unit=0.001,
        path_labels=("uri",),
    ),
    *(
        Family(name, title, counter, "http_request_duration_seconds", statuses, (SCRAPED,), 1, _LIBRARY_PATHS)
        for name, title, counter, statuses in (
            ("http", "Prometheus client libraries", "http_requests_total", _LIBRARY_STATUSES),
            ("prometheus-net", "prometheus-net", "http_requests_received_total", (Status("code"),)),
            ("http-histogram", "Prometheus client libraries", "http_request_duration_seconds_count", _LIBRARY_STATUSES),
        )
    ),
    *(
        Family(
            name, "Flask", counter, "flask_http_request_duration_seconds", (Status("status"),), (SCRAPED,), 1, ("path",)
        )
        # Only the histogram has a path label.
        for name, counter in (
            ("flask", "flask_http_request_duration_seconds_count"),
            ("flask-counter", "flask_http_request_total"),
        )
    ),
    Family(
        "grpc",
        "gRPC",
        "grpc_server_handled_total",
        "grpc_server_handling_seconds",
        (Status("grpc_code", *_GRPC_NAMES),),
        (SCRAPED,),
        exclusions=(Matcher("grpc_service", "!=", _GRPC_HEALTH),),
    ),
    Family(
        "istio",
        "Istio",
        "istio_requests_total",
        "istio_request_duration_milliseconds",
        (Status("response_code", "5..|0"), Status("grpc_response_status", *_GRPC_NUMBERS)),
        _ISTIO,
        seconds_per_unit=0.001,
    ),
    Family(
        "linkerd",
        "Linkerd",
        "response_total",
        "response_latency_ms",
        (Status("classification", "failure", "", "success"), Status("status_code")),
        tuple(
            Identity(
                kind,
                "namespace",
                kind,
                Naming.WORKLOAD,
                "pod",
                (Matcher("direction", "=", "inbound"),),
                is_common=kind == "deployment",
            )
            for kind in ("deployment", "statefulset", "daemonset")
        ),
        seconds_per_unit=0.001,
        exclusions=(
            Matcher("route_name", "!=", "probe"),
            *(Matcher(port, "!=", "4191") for port in ("target_port", "srv_port")),
        ),
    ),
    Family(
        "envoy-sidecar",
        "Envoy in the pod",
        "envoy_http_downstream_rq_xx",
        "envoy_http_downstream_rq_time",
        (_ENVOY_CLASS,),
        (SCRAPED,),
        seconds_per_unit=0.001,
        exclusions=(Matcher("envoy_http_conn_manager_prefix", "!~", "admin|stats|eg-(ready|stats)-http"),),
    ),
    Family(
        "ingress-nginx",
        "ingress-nginx",
        "nginx_ingress_controller_requests",
        "nginx_ingress_controller_request_duration_seconds",
        (Status("status"),),
        tuple(
            # A canary's requests are reported under the main Service.
            Identity(
                name,
                namespace,
                service,
                Naming.SERVICE,
                "",
                (Matcher("canary", "=~", "-?"), *(Matcher(label, "=", "") for label in absent)),
                is_common=not absent,
            )
            for name, namespace, service, absent in (
                ("exported", "exported_namespace", "exported_service", ()),
                ("pod-monitor", "exported_namespace", "service", ("exported_service",)),
                ("honored", "namespace", "service", ("exported_namespace", "exported_service")),
            )
        ),
        path_labels=("path",),
    ),
    Family(
        "traefik",
        "Traefik",
        "traefik_service_requests_total",
        "traefik_service_request_duration_seconds",
        (Status("code"),),
        (
            Identity("exported", "", "exported_service", Naming.TRAEFIK),
            Identity("honored", "", "service", Naming.TRAEFIK),
            Identity("local-exported", "namespace", "exported_service", Naming.TRAEFIK_FILE),
            Identity("local", "namespace", "service", Naming.TRAEFIK_FILE),
        ),
    ),
    *(
        Family(
            name, "Envoy, Contour, Envoy Gateway", counter, "envoy_cluster_upstream_rq_time", (status,), _ENVOY, 0.001
        )
        for name, counter, status in (
            ("envoy", "envoy_cluster_upstream_rq_xx", _ENVOY_CLASS),
            ("envoy-codes", "envoy_cluster_upstream_rq", Status("envoy_response_code")),
        )
    ),
    Family(
        "haproxy",
        "HAProxy",
        "haproxy_backend_http_responses_total",
        "haproxy_backend_response_time_average_seconds",
        (Status("code", "5xx", "4xx"),),
        (Identity("ingress", "", "proxy", Naming.HAPROXY), Identity("local", "namespace", "proxy", Naming.SERVICE)),
        shape=Shape.MOVING_AVERAGE,
    ),
    Family(
        "blackbox",
        "Blackbox exporter",
        PROBE_SUCCESS,
        "probe_duration_seconds",
        (),
        (
            Identity("instance", "", "instance", Naming.URL),
            Identity("target", "", "target", Naming.URL),
            Identity("local", "namespace", "instance", Naming.LOCAL_URL),
        ),
        shape=Shape.PROBE,
    ),
)
FAMILIES = tuple(spelled for family in _EXPORTED_FAMILIES for spelled in _iter_spellings(family))
