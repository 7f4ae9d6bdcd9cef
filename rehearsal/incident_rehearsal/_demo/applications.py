"""The building block of the demo's outages: a Deployment whose behaviour can change while it runs."""

from dataclasses import replace
from typing import Any

from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Behaviour, Context
from incident_rehearsal._simulator.objects import name_of, uid_of
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World

_CURRENT_TAG, _NEXT_TAG = "2.13.4", "2.14.0"
_BASIS = "simulated example value"


class Application:
    """A deployed application. ``options`` are fields of ``Service``."""

    def __init__(
        self, world: World, namespace: str, name: str, behaviour: Behaviour, *, replicas: int = 2, **options: Any
    ) -> None:
        self._world = world
        self._by_tag = {_CURRENT_TAG: behaviour}
        self._by_process: dict[tuple[str, int], Behaviour] = {}
        """Overrides by pod UID and restart count."""
        callees = (*behaviour.upstreams, *behaviour.requests_per_second)
        env = {f"{callee.upper().replace('-', '_')}_URL": f"http://{callee}" for callee in callees}
        if behaviour.database is not None:
            env["DATABASE_URL"] = f"postgresql://{behaviour.database.service}:5432/shop"
        tags = (_CURRENT_TAG, _NEXT_TAG)
        self._service = Service(world, namespace, name, self._select_behaviour, tags, replicas, env=env, **options)
        self._service.deploy()

    def change(self, **changes: Any) -> None:
        """Change the behaviour of current and future pods."""
        self._by_tag[_CURRENT_TAG] = replace(self._by_tag[_CURRENT_TAG], **changes)
        self._world.kubelet.reconsider(self._service.repository)

    def change_until_restart(self, **changes: Any) -> None:
        """Change the behaviour of the running processes only."""
        for pod, container in self._world.kubelet.running():
            if container.spec["image"].startswith(f"{self._service.repository}:"):
                behaviour = replace(container.behaviour, **changes)
                self._by_process[uid_of(pod), container.restarts] = behaviour
                container.reconsider()

    def replace_pods(self) -> None:
        """Delete the pods, as node maintenance would."""
        for pod in self._world.api.list(kinds.POD, self._service.namespace, f"app={self._service.name}", None):
            self._world.api.delete(kinds.POD, self._service.namespace, name_of(pod))

    def release(self, **changes: Any) -> None:
        """Roll out a new version with a different behaviour."""
        self._by_tag[_NEXT_TAG] = replace(self._by_tag[_CURRENT_TAG], **changes)
        self._service.roll_out(tag=_NEXT_TAG, change=f"release {_NEXT_TAG}")

    def _select_behaviour(self, context: Context) -> Behaviour:
        behaviour = self._by_process.get((uid_of(context.pod), context.restarts), self._by_tag[context.tag])
        return replace(behaviour, start_lines=(f"starting {context.container} {context.tag}",))


def create_namespace(world: World, name: str, team: str, cost_per_minute: int) -> None:
    """Create a namespace that is opted in to remediation, with a ServiceProfile for all its workloads."""
    world.add_namespace(name, managed=True, rollback="safe")
    spec = {
        "targets": ["*/*"],
        "team": team,
        "users": 10 * cost_per_minute,
        "cost": {"perMinute": str(cost_per_minute), "currency": "USD", "basis": _BASIS},
        "objective": {"percent": "99.9"},
        "byHand": {"minutes": "35", "basis": _BASIS},
    }
    world.apply(kinds.SERVICE_PROFILE, name, {"metadata": {"name": team}, "spec": spec})
