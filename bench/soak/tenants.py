"""The cluster's namespaces, and the changes that their teams make."""

import itertools
import threading
import time
from collections import deque
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from bench.scale.population import (
    build_nodes,
    build_workload,
    create_namespaces,
    create_objects,
    is_rolled_out,
    wait_for_pods,
)
from bench.soak.schedule import WEB_REPLICAS, Change, Month
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from tests.controlplane.server import ApiError
from tests.functional.house import House

BACKEND = "backend"
OBSERVED, AUTOMATIC = "prod", "dev"
"""The name prefixes of the namespaces in mode Observe and in mode Auto."""
STRATEGIC_MERGE = "application/strategic-merge-patch+json"
_CONFIG_MAPS, _KEYS_PER_CONFIG_MAP = 4, 20
_POLL_SECONDS, _ROLLOUT_SECONDS = 1.0, 300.0


@dataclass(slots=True, eq=False)
class Tenant:
    """A namespace with a web Deployment. A permanent one also has the larger ``backend``, which it calls."""

    name: str
    backend_replicas: int = 0
    is_scaled_up: bool = False
    edits: int = 0
    incidents: int = 0

    @property
    def web(self) -> str:
        """The name of the current web Deployment and its Service."""
        return f"web-{self.incidents}"

    @property
    def is_preview(self) -> bool:
        """Whether the namespace is short-lived."""
        return not self.backend_replicas


class Tenants:
    """Lends each namespace to one thread at a time, the least recently used first."""

    def __init__(self, house: House, month: Month) -> None:
        self._house, self._month = house, month
        self._serials = itertools.count(1)
        sizes = [*month.list_backend_replicas(), *[0] * month.previews]
        tenants = [self._name_tenant(replicas) for replicas in sizes]
        self._for_changes, self._for_incidents = deque(tenants), deque(tenants)
        self._previews = deque(tenant for tenant in tenants if tenant.is_preview)
        self._lent: set[Tenant] = set()
        self._retired: set[tuple[str, str]] = set()
        self._returned = threading.Condition()

    def populate(self) -> None:
        """Create the nodes and namespaces, and wait until every pod is ready. Raises TimeoutError."""
        create_objects(self._house.plane, build_nodes(self._month.nodes))
        create_namespaces(self._house, [tenant.name for tenant in self._for_changes])
        manifests = (self._build_objects(tenant, index) for index, tenant in enumerate(self._for_changes))
        create_objects(self._house.plane, itertools.chain.from_iterable(manifests))
        wait_for_pods(self._house)

    @contextmanager
    def lend_for_incident(self, prefix: str) -> Iterator[Tenant]:
        """Yield a namespace with this name prefix, once its web Deployment is healthy. Raises TimeoutError.

        That Deployment is retired afterwards. The namespace's next Incident follows within minutes instead of days,
        and the operator would treat it as a recurrence on the same target.
        """
        with self._lend(self._for_incidents, lambda tenant: tenant.name.startswith(prefix)) as tenant:
            self.wait_for(tenant, is_rolled_out)
            try:
                yield tenant
            finally:
                self._replace_web(tenant)

    def make_change(self, change: Change) -> None:
        """Make one harmless change in the next namespace."""
        request = self._house.plane.request
        with self._lend(self._for_changes, lambda t: change is not Change.SCALING or not t.is_preview) as tenant:
            serial, namespace = next(self._serials), tenant.name
            match change:
                case Change.CONFIG:
                    tenant.edits += 1
                    path = kinds.CONFIG_MAP.path(namespace, f"settings-{tenant.edits % _CONFIG_MAPS}")
                    data = {f"option-{serial % _KEYS_PER_CONFIG_MAP}": f"value-{serial}"}
                    request("PATCH", path, {"data": data}, STRATEGIC_MERGE)
                case Change.SERVICE:
                    labels = {"metadata": {"labels": {"chart": f"web-{serial}"}}}
                    request("PATCH", kinds.SERVICE.path(namespace, tenant.web), labels, STRATEGIC_MERGE)
                case Change.SCALING:
                    tenant.is_scaled_up = not tenant.is_scaled_up
                    spec = {"spec": {"replicas": tenant.backend_replicas + tenant.is_scaled_up}}
                    request("PATCH", kinds.DEPLOYMENT.path(namespace, BACKEND), spec, STRATEGIC_MERGE)
                case Change.RELEASE:
                    self.release(tenant, f"app:{serial}")

    def release(self, tenant: Tenant, image: str) -> None:
        """Roll out a template of the web Deployment that has never been used."""
        container = {"name": "app", "image": image, "env": [{"name": "BUILD", "value": str(next(self._serials))}]}
        patch = {"spec": {"template": {"spec": {"containers": [container]}}}}
        self._house.plane.request("PATCH", kinds.DEPLOYMENT.path(tenant.name, tenant.web), patch, STRATEGIC_MERGE)

    def read_web(self, tenant: Tenant) -> Object:
        """Return the web Deployment."""
        deployment: Object = self._house.plane.request("GET", kinds.DEPLOYMENT.path(tenant.name, tenant.web))
        return deployment

    def wait_for(self, tenant: Tenant, is_reached: Callable[[Object], object]) -> None:
        """Wait until the web Deployment is in a state. Raises TimeoutError."""
        deadline = time.monotonic() + _ROLLOUT_SECONDS
        while not is_reached(self.read_web(tenant)):
            if time.monotonic() > deadline:
                raise TimeoutError(f"Deployment {tenant.name}/{tenant.web} did not settle in {_ROLLOUT_SECONDS:.0f} s")
            time.sleep(_POLL_SECONDS)

    def replace_preview(self) -> None:
        """Delete the oldest short-lived namespace, and create one with a new name. Raises TimeoutError."""
        new = self._name_tenant(0)
        create_namespaces(self._house, [new.name])
        for path, manifest in self._build_objects(new, 0):
            self._house.plane.request("POST", path, manifest)
        with self._lend(self._previews, bool) as old, self._returned:
            for queue in (self._previews, self._for_changes, self._for_incidents):
                queue.remove(old)
                queue.append(new)
        self._house.plane.request("DELETE", kinds.NAMESPACE.path(None, old.name))

    def delete_retired(self, archived_targets: Collection[tuple[str, str]]) -> None:
        """Delete the retired web Deployments among these. Until archiving, the operator measures their recovery."""
        for key in [key for key in archived_targets if key in self._retired]:
            self._retired.remove(key)
            for kind in (kinds.DEPLOYMENT, kinds.SERVICE):
                with suppress(ApiError):  # Its namespace was deleted.
                    self._house.plane.request("DELETE", kind.path(*key))

    def _replace_web(self, tenant: Tenant) -> None:
        self._retired.add((tenant.name, tenant.web))
        tenant.incidents += 1
        for kind, manifest in build_workload(tenant.web, WEB_REPLICAS, BACKEND):
            self._house.plane.request("POST", kind.path(tenant.name), manifest)

    @contextmanager
    def _lend(self, queue: deque[Tenant], is_suitable: Callable[[Tenant], bool]) -> Iterator[Tenant]:
        with self._returned:
            while (tenant := next((t for t in queue if t not in self._lent and is_suitable(t)), None)) is None:
                self._returned.wait()
            queue.remove(tenant)
            queue.append(tenant)
            self._lent.add(tenant)
        try:
            yield tenant
        finally:
            with self._returned:
                self._lent.remove(tenant)
                self._returned.notify_all()

    def _name_tenant(self, backend_replicas: int) -> Tenant:
        serial = next(self._serials)
        return Tenant(f"{OBSERVED if serial % 2 else AUTOMATIC}-{serial}", backend_replicas)

    def _build_objects(self, tenant: Tenant, index: int) -> list[tuple[str, Object]]:
        objects = build_workload(tenant.web, WEB_REPLICAS, BACKEND)
        if not tenant.is_preview:
            objects += build_workload(BACKEND, tenant.backend_replicas, "db", f"node-{index % self._month.nodes}")
        for number in range(_CONFIG_MAPS):
            data = {f"option-{key}": f"{tenant.name}-{number}-{key}" for key in range(_KEYS_PER_CONFIG_MAP)}
            objects.append((kinds.CONFIG_MAP, {"metadata": {"name": f"settings-{number}"}, "data": data}))
        return [(kind.path(tenant.name), manifest) for kind, manifest in objects]
