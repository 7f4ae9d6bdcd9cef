"""Init containers cannot connect because a mesh redirects their traffic to a sidecar that has not started.

https://istio.io/latest/docs/setup/additional-setup/cni/#compatibility-with-application-init-containers
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.failures import FailureKind, match_failure
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class _Mesh:
    """A service mesh. ``setup`` matches the init containers after which traffic is redirected to the sidecar."""

    name: str
    sidecar: str
    setup: re.Pattern[str]
    exclude_annotation: str
    native: str


_MESHES = (
    _Mesh(
        "Istio",
        "istio-proxy",
        re.compile(r"istio-(init|validation)"),
        "traffic.sidecar.istio.io/excludeOutboundPorts",
        "ENABLE_NATIVE_SIDECARS=true in istiod",
    ),
    _Mesh(
        "Linkerd",
        "linkerd-proxy",
        re.compile(r"linkerd-(init|network-validator)"),
        "config.linkerd.io/skip-outbound-ports",
        "config.beta.linkerd.io/proxy-enable-native-sidecar",
    ),
    _Mesh(
        "Kuma",
        "kuma-sidecar",
        re.compile(r"kuma-(init|validation)"),
        "traffic.kuma.io/exclude-outbound-ports",
        "experimental.sidecarContainers of its chart",
    ),
    _Mesh(
        "Consul",
        "consul-dataplane",
        re.compile(r"consul-connect-inject-init"),
        "consul.hashicorp.com/transparent-proxy-exclude-outbound-ports",
        "a Job without the mesh",
    ),
)
_CONNECTION_FAILURES = frozenset(
    (FailureKind.REFUSED, FailureKind.TIMEOUT, FailureKind.DISCONNECTED, FailureKind.UNREACHABLE, FailureKind.DNS)
)


def find_captured_init_traffic(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload whose init container fails because its traffic is redirected."""
    reported: set[str] = set()
    for workload, pod in case.unhealthy_pods:
        mesh = (
            next((mesh for mesh in _MESHES if _has_regular_sidecar(pod, mesh)), None)
            if workload.ref not in reported
            else None
        )
        if mesh is not None and (failure := _find_failed_init_call(case, pod, mesh)) is not None:
            reported.add(workload.ref)
            yield _build_finding(workload, pod, mesh, *failure)


def _has_regular_sidecar(pod: Object, mesh: _Mesh) -> bool:
    """Return True if the sidecar is a regular container. A native sidecar starts before later init containers."""
    return any(fields.text(container, "name") == mesh.sidecar for container in fields.items(pod, "spec", "containers"))


def _find_failed_init_call(case: Case, pod: Object, mesh: _Mesh) -> tuple[str, str, Citation] | None:
    """Return the name, destination port and error of an init container that fails after redirection is set up."""
    names = [fields.text(container, "name") for container in fields.items(pod, "spec", "initContainers")]
    setup_index = next((n for n, name in enumerate(names) if mesh.setup.fullmatch(name)), len(names))
    for name in names[setup_index + 1 :]:
        container = pods.container(pod, name)
        if container is None or container.termination() is None:
            continue
        for log in case.logs(pod, name):
            for line_group in reversed(case.listen(log).remarks):
                failure = match_failure(line_group.line)
                if failure is not None and failure.kind in _CONNECTION_FAILURES:
                    return name, failure.dependency.rpartition(":")[2], citing.cite_log(log, line_group.line)
    return None


def _build_finding(
    workload: Workload, pod: Object, mesh: _Mesh, container: str, port: str, citation: Citation
) -> Finding:
    """Build the finding for an init container whose traffic goes to a sidecar that has not started."""
    ports = port if port.isdigit() else "PORT"
    return build_workload_finding(
        Cause.NETWORK_POLICY_BLOCKS,
        workload,
        [pod],
        container,
        confidence=estimate(Basis.REPORTED, "init container log", "container order"),
        summary=(
            f"init container {container} has no network access: {mesh.name} redirects its traffic to the sidecar "
            f"{mesh.sidecar}, which starts only after all init containers finish"
        ),
        evidence=[citation, citing.cite_object(pod, "spec.initContainers")],
        facts={
            "direction": "Egress",
            "dependent": workload.short_ref,
            "remedy": (
                f'Exclude the port (pod annotation {mesh.exclude_annotation}: "{ports}"), use native sidecars '
                f"({mesh.native}), or move that work to a Job without a sidecar."
            ),
            "avoid": "debugging the destination: requests never reach it",
        },
    )
