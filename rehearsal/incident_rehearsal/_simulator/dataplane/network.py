"""Service routing and NetworkPolicy enforcement between pods."""

from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import NAMESPACE, NETWORK_POLICY, SERVICE
from incident_rehearsal._simulator.kubelet.container import Container
from incident_rehearsal._simulator.objects import dig, labels_of, name_of, namespace_of, uid_of
from incident_rehearsal._simulator.world import World


@dataclass(eq=False, slots=True)
class Process:
    """One run of a container. A restart creates a new Process, so state that is keyed by it is reset."""

    container: Container
    pod: Object

    @property
    def metric_labels(self) -> dict[str, str]:
        """The labels that Prometheus attaches to the process's metrics."""
        return {"namespace": namespace_of(self.pod) or "", "pod": name_of(self.pod), "container": self.container.name}


class Network:
    """The running processes and the routes between them.

    Ingress rules with pod and namespace selectors are enforced. Egress rules and ports are ignored, and an ipBlock
    matches no pod.
    """

    def __init__(self, world: World) -> None:
        self._store = world.api.store
        self._kubelet = world.kubelet
        self._processes: dict[tuple[str, str, int], Process] = {}

    def refresh(self) -> list[Process]:
        """Update and return the running processes."""
        previous, self._processes = self._processes, {}
        for pod, container in self._kubelet.running():
            key = uid_of(pod), container.name, container.run
            process = self._processes[key] = previous.get(key) or Process(container, pod)
            process.pod = pod
        return list(self._processes.values())

    def find_endpoints(self, client: Process, service: str) -> list[Process]:
        """Return the ready backends that a client can reach through ``SERVICE`` or ``SERVICE.NAMESPACE``."""
        return [server for server in self._list_backends(client, service) if self._is_admitted(client.pod, server.pod)]

    def describe_failure(self, client: Process, service: str) -> str:
        """Return the error of a client that reaches no backend. A NetworkPolicy drops packets without a response."""
        if self._find_service(client, service) is None:
            return f"dial tcp: lookup {service}: no such host"
        return "i/o timeout" if self._list_backends(client, service) else "connection refused"

    def _find_service(self, client: Process, service: str) -> Object | None:
        name, _, domain = service.partition(".")
        return self._store.get(SERVICE, domain.partition(".")[0] or namespace_of(client.pod), name)

    def _list_backends(self, client: Process, service: str) -> list[Process]:
        stored = self._find_service(client, service)
        selector, namespace = dig(stored, "spec", "selector"), dig(stored, "metadata", "namespace")
        return [
            server
            for server in (self._processes.values() if selector else ())
            if namespace_of(server.pod) == namespace
            and server.container.ready
            and selector.items() <= labels_of(server.pod).items()
        ]

    def _is_admitted(self, client: Object, server: Object) -> bool:
        """Return True if the NetworkPolicies that select the server pod, if any, allow ingress from the client pod."""
        policies = [
            policy["spec"]
            for policy in self._store.scan(NETWORK_POLICY, namespace_of(server))
            if "Ingress" in policy["spec"].get("policyTypes", ["Ingress"])
            and _selects(policy["spec"].get("podSelector"), server)
        ]
        namespace = self._store.get(NAMESPACE, None, namespace_of(client) or "") or {"metadata": {}}
        return not policies or any(
            "ipBlock" not in peer
            and _selects(peer.get("namespaceSelector"), namespace)
            and _selects(peer.get("podSelector"), client)
            for policy in policies
            for rule in policy.get("ingress") or []
            for peer in rule.get("from") or [{}]
        )


def _selects(selector: Object | None, obj: Object) -> bool:
    """Return True if a label selector matches the object. An absent or empty selector matches everything."""
    return not selector or matches_selector(labels_of(obj), selector)
