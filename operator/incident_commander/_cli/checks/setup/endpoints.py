"""Recognise Prometheus-compatible servers and Alertmanagers by their containers, and build their URLs. Pure."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from urllib.parse import quote

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.image_tags import split_image
from incident_commander._facts.kube.ownership import selects


@dataclass(frozen=True, slots=True)
class Product:
    """A server. ``binary`` matches its image or command, and ``service`` the usual names of its Service."""

    name: str
    binary: str
    service: str
    port: int
    subcommand: str = ""
    path: str = ""


PROMETHEUS = Product("Prometheus", "prometheus", "prometheus(-server|-k8s|-operated)?", 9090)
ALERTMANAGER = Product("Alertmanager", "alertmanager", "alertmanager(-main|-operated|-headless)?", 9093)
PRODUCTS = (
    PROMETHEUS,
    Product("VictoriaMetrics", "victoria-metrics", "vmsingle(-.+)?|victoria-metrics-single-server", 8428),
    Product("VictoriaMetrics", "vmselect", "vmselect(-.+)?", 8481, path="/select/0/prometheus"),
    Product("Thanos Query", "thanos", "thanos-quer(y|ier)", 10902, subcommand="query"),
    ALERTMANAGER,
)
"""In order of preference: a global view may hold other clusters, and may lack the rules."""
_LISTEN_FLAGS = ("web.listen-address", "http-address", "httpListenAddr")
_PREFIX_FLAGS = ("web.route-prefix", "web.external-url", "web.external-prefix", "http.pathPrefix")
_WEB_PORT_NAMES = ("web", "http-web", "http", "https")
_FLAG = re.compile(r"(?<!\S)--?([\w.-]+)(?:(?:=|\s+(?!-))[\"']?([^\s\"']*))?")


@dataclass(frozen=True, slots=True)
class Endpoint:
    """A server's URL in the cluster. ``workload`` is empty if only the Service is known."""

    product: Product
    url: str
    pod_port: int | None = None
    service: Object = field(default_factory=dict)
    workload: Object = field(default_factory=dict)

    @property
    def namespace(self) -> str:
        """The Service's namespace."""
        return fields.namespace(self.service)

    @property
    def pod_labels(self) -> dict[str, str]:
        """The known labels of the server's pods."""
        return _get_pod_labels(self.workload) or fields.strings(self.service, "spec", "selector")


def list_endpoints(services: Sequence[Object], workloads: Sequence[Object]) -> list[Endpoint]:
    """Return every way to reach a server. Of one server's Services, the most suitable comes first."""
    by_namespace: dict[str, list[Object]] = {}
    for workload in workloads:
        by_namespace.setdefault(fields.namespace(workload), []).append(workload)
    ranked = []
    for service in services:
        selector = fields.strings(service, "spec", "selector")
        peers = by_namespace.get(fields.namespace(service), []) if selector else []
        backends = [workload for workload in peers if selects(selector, _get_pod_labels(workload))]
        endpoints = [endpoint for workload in backends for endpoint in _read_containers(service, workload)]
        for endpoint in endpoints if backends else _read_service_name(service):
            # Polling reaches every Alertmanager replica through a headless Service.
            is_preferred = _is_headless(service) == (endpoint.product is ALERTMANAGER)
            ranked.append(((not backends, len(backends), not is_preferred, len(endpoint.url), endpoint.url), endpoint))
    return [endpoint for _, endpoint in sorted(ranked, key=lambda entry: entry[0])]


def list_containers(workload: Object) -> list[Object]:
    """Return the containers of a workload's pod template, including native sidecars."""
    spec = fields.mapping(workload, "spec", "template", "spec")
    sidecars = (c for c in fields.items(spec, "initContainers") if c.get("restartPolicy") == "Always")
    return [*fields.items(spec, "containers"), *sidecars]


def runs_binary(container: Object, pattern: str) -> bool:
    """Return True if the image or command is the binary, allowing for the prefixes of mirrored images."""
    image = split_image(fields.text(container, "image"))[0].rpartition("/")[2]
    command = fields.text(container, "command", 0).rpartition("/")[2]
    return any(re.fullmatch(rf"(.+-)?({pattern})(-fips|-prod)?", name) for name in (image, command))


def _read_containers(service: Object, workload: Object) -> Iterator[Endpoint]:
    if fields.integer(workload, "spec", "replicas") == 0:
        return
    for container in list_containers(workload):
        line = " ".join(fields.get_strings(container, "command") + fields.get_strings(container, "args"))
        flags = dict(_FLAG.findall(line))
        product = next((product for product in PRODUCTS if _is_product(container, product, line)), None)
        if product is None or "agent" in flags or re.search(r"enable-feature[= ](\S+,)?agent\b", line):
            continue
        host, _, number = next(filter(None, map(flags.get, _LISTEN_FLAGS)), "").rpartition(":")
        pod_port = int(number) if re.fullmatch(r"[0-9]{1,5}", number) else product.port
        prefix = re.sub(r"^\w+://[^/]*", "", next(filter(None, map(flags.get, _PREFIX_FLAGS)), ""))
        path = quote(f"/{prefix.strip('/')}".rstrip("/")) + product.path
        is_tls = fields.text(container, "readinessProbe", "httpGet", "scheme") == "HTTPS"
        named = {port.get("name"): port.get("containerPort") for port in fields.items(container, "ports")}
        for port in fields.items(service, "spec", "ports") if host not in ("127.0.0.1", "localhost") else ():
            target = port.get("targetPort") or port["port"]
            if named.get(target, target) == pod_port:
                url = _build_url(service, pod_port if _is_headless(service) else port["port"], path, is_tls=is_tls)
                yield Endpoint(product, url, pod_port, service, workload)


def _is_product(container: Object, product: Product, command_line: str) -> bool:
    # Operators give the container the product's name, whatever the image. Exporters are sometimes named so too.
    is_named = container.get("name") == product.binary and "--storage." in command_line
    has_subcommand = not product.subcommand or product.subcommand in command_line.split()
    return has_subcommand and (is_named or runs_binary(container, product.binary))


def _read_service_name(service: Object) -> Iterator[Endpoint]:
    """Recognise a Service whose backends are unreadable or outside the cluster."""
    ports = fields.items(service, "spec", "ports")
    for product in PRODUCTS:
        if ports and re.fullmatch(rf"(.+-)?({product.service})", fields.name(service)):
            port = min(ports, key=lambda p: (p["port"] != product.port, p.get("name") not in _WEB_PORT_NAMES))
            target = port.get("targetPort") or port["port"]
            url = _build_url(service, port["port"], product.path, is_tls=port.get("name") == "https")
            yield Endpoint(product, url, target if isinstance(target, int) else product.port, service)


def _build_url(service: Object, port: int, path: str, *, is_tls: bool) -> str:
    return f"{'https' if is_tls else 'http'}://{fields.name(service)}.{fields.namespace(service)}.svc:{port}{path}"


def _is_headless(service: Object) -> bool:
    return fields.text(service, "spec", "clusterIP") == "None"


def _get_pod_labels(workload: Object) -> dict[str, str]:
    return fields.strings(workload, "spec", "template", "metadata", "labels")
