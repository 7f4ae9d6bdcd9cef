"""What happens during a day. Every fault ends by itself or is fixed by its team, whatever the operator does."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from random import Random

from incident_commander.api import kinds
from incident_rehearsal._campaign.day.shop import API, MAILER, REPORTS, STABLE_NODE, Shop
from incident_rehearsal._campaign.manifests import get_container
from incident_rehearsal._campaign.steps import Release
from incident_rehearsal._campaign.workload import Symptom, Workload, crash, fail_probes, get_limit
from incident_rehearsal._simulator.behaviour import MIB, Context
from incident_rehearsal._simulator.objects import copy_json, dig, name_of, namespace_of
from incident_rehearsal._simulator.patching import merge

_TEAM_RESPONSE_SECONDS = 1800.0
_BATCH_CORES, _MAX_BATCH_PODS = 0.7, 20


@dataclass(frozen=True, slots=True)
class DayEvent:
    """An event, the keys of the services that can have it, and its relative frequency."""

    apply: Callable[[Shop, Workload, Random], None]
    services: tuple[str, ...] = (API.key,)
    weight: int = 1


def _release(shop: Shop, workload: Workload, symptom: Symptom | None = None) -> None:
    """Deploy a new image. If it has a symptom and is still deployed after a while, the team releases a fix."""
    tag = f"3.{int(shop.world.clock.elapsed())}.0"

    def fix_forward() -> None:
        if get_container(workload.read())["image"].endswith(f":{tag}"):
            _release(shop, workload)

    if symptom:
        shop.add_symptom(workload.spec.key, symptom, applies=lambda context: context.tag == tag)
        shop.world.clock.after(_TEAM_RESPONSE_SECONDS, fix_forward)
    Release(tag).apply(shop.site, {"": workload})


def _fail_requests(ratio: float, line: str) -> Symptom:
    return {"error_ratio": ratio, "periodic_log": line, "periodic_log_seconds": 5.0}


def _release_errors(shop: Shop, workload: Workload, rng: Random) -> None:
    _release(shop, workload, _fail_requests(rng.choice((0.1, 0.4, 0.9)), "ERROR order not priced: unknown tax class"))


def _hang(shop: Shop, workload: Workload, rng: Random) -> None:
    began = shop.world.clock.now()
    shop.add_symptom(workload.spec.key, fail_probes(), _TEAM_RESPONSE_SECONDS, lambda context: context.now < began)


def _interrupt_vendor(shop: Shop, workload: Workload, rng: Random) -> None:
    symptom = fail_probes("WARN health check of the payment provider took too long")
    shop.add_symptom(workload.spec.key, symptom, rng.uniform(240, 720))


def _select_node(workload: Workload, rng: Random) -> str:
    nodes = {str(pod["spec"]["nodeName"]) for pod, _ in workload.running} - {STABLE_NODE}
    return rng.choice(sorted(nodes) or ["node-2"])


def _set_unschedulable(shop: Shop, node: str, value: bool | None) -> None:
    patch = {"spec": {"unschedulable": value}}
    shop.world.api.change(kinds.NODE, None, node, lambda old: merge(copy_json(old), patch), manager="kubectl")


def _cordon(shop: Shop, node: str, seconds: float) -> None:
    _set_unschedulable(shop, node, True)
    shop.world.clock.after(seconds, partial(_set_unschedulable, shop, node, None))


def _drain(shop: Shop, workload: Workload, rng: Random) -> None:
    """Move a node's pods to the other nodes, where they start more slowly."""
    api, node, began = shop.world.api, _select_node(workload, rng), shop.world.clock.now()
    slow_start = {"ready_after": shop.start_seconds + rng.uniform(30, 210)}
    shop.add_symptom(workload.spec.key, slow_start, 900, lambda context: context.now >= began)
    _cordon(shop, node, 900)
    for pod in list(api.store.scan(kinds.POD)):
        if dig(pod, "spec", "nodeName") == node:
            api.delete(kinds.POD, namespace_of(pod), name_of(pod))


def _lose_node(shop: Shop, workload: Workload, rng: Random) -> None:
    node = _select_node(workload, rng)

    def repair() -> None:
        shop.world.regain_node(node)
        _set_unschedulable(shop, node, None)

    shop.world.lose_node(node)
    shop.world.clock.after(rng.uniform(1200, 5400), repair)


def _exhaust_nodes(shop: Shop, workload: Workload, rng: Random) -> None:
    """Leave new pods Pending for as long as a cluster autoscaler may need."""
    seconds = rng.uniform(240, 480)
    for node in shop.world.api.store.scan(kinds.NODE):
        _cordon(shop, name_of(node), seconds)


def _add_messages(shop: Shop, workload: Workload, rng: Random) -> None:
    """Send more messages than the current consumers can handle."""
    shop.multiply("messages", workload.count_desired() * rng.uniform(1.0, 1.4), rng.uniform(900, 1500))


def _enlarge_messages(shop: Shop, workload: Workload, rng: Random) -> None:
    limit, seconds = get_limit(get_container(workload.read()), "memory", 256 * MIB), rng.uniform(900, 1500)
    shop.add_symptom(workload.spec.key, {"memory_bytes": int(limit * 1.1)}, seconds)
    shop.multiply("throughput", rng.choice((0.2, 1.0)), seconds)


def _run_batch(shop: Shop, workload: Workload, rng: Random) -> None:
    """Divide a batch among the workers. Too many of them use up the database connections that the API needs."""
    seconds, max_workers = rng.uniform(1200, 1800), rng.choice((3, _MAX_BATCH_PODS))

    def has_pods(count: int, _: Context) -> bool:
        return len(workload.running) == count

    for count in range(1, _MAX_BATCH_PODS):
        shop.add_symptom(workload.spec.key, {"cpu_cores": _BATCH_CORES / count}, seconds, partial(has_pods, count))
    refused = _fail_requests(0.5, "ERROR postgres:5432: FATAL: remaining connection slots are reserved")
    shop.add_symptom(API.key, refused, seconds, lambda _: workload.count_serving() > max_workers)


EVENTS: Mapping[str, DayEvent] = {
    "good-release": DayEvent(lambda shop, workload, _: _release(shop, workload), (API.key, MAILER.key)),
    "release-with-errors": DayEvent(_release_errors, weight=6),
    "release-with-crash": DayEvent(lambda shop, workload, _: _release(shop, workload, crash("panic: nil price list"))),
    "hung-pods": DayEvent(_hang),
    "vendor-outage": DayEvent(_interrupt_vendor),
    "traffic-spike": DayEvent(lambda shop, _, rng: shop.multiply("requests", rng.uniform(1.3, 2), 900)),
    "node-drain": DayEvent(_drain, weight=2),
    "node-loss": DayEvent(_lose_node, weight=3),
    "node-shortage": DayEvent(_exhaust_nodes, (API.key, MAILER.key)),
    "message-peak": DayEvent(_add_messages, (MAILER.key,), 2),
    "large-messages": DayEvent(_enlarge_messages, (MAILER.key,)),
    "batch": DayEvent(_run_batch, (REPORTS.key,)),
}
