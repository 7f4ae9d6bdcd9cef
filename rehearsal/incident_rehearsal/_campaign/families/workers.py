"""Queue workers whose pods stay Ready while they fall behind."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family
from incident_rehearsal._campaign.manifests import BROKER_ROLE, format_queue_name
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.steps import FROM_START, Behave, Step
from incident_rehearsal._campaign.workload import Workload
from incident_rehearsal._simulator.dataplane.broker import BrokerQueue
from incident_rehearsal._simulator.objects import name_of
from incident_rehearsal._simulator.prometheus.rules import Rule

_MESSAGES_PER_SECOND, _MESSAGES_PER_POD_SECOND, _MAX_BACKLOG = 4.0, 3.0, 200


@dataclass(frozen=True)
class Consume(Step):
    """Make the workload consume a queue of its broker, and install the team's backlog alert."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Create the queue, and keep the workload's true health up to date with it."""
        world, worker, broker = site.world, roles[self.on], roles[BROKER_ROLE].spec
        name = format_queue_name(worker.spec.name)
        queue = BrokerQueue(world, broker.namespace, broker.name, name, _MESSAGES_PER_SECOND)
        site.queues[worker.spec.key] = queue
        Behave({"messages_per_second": {name: _MESSAGES_PER_POD_SECOND}}, on=self.on).apply(site, roles)
        backlog = f'rabbitmq_queue_messages{{queue="{name}"}} > {_MAX_BACKLOG}'
        world.prometheus.add_rules([Rule("MessagesWaiting", backlog, for_seconds=30)])
        world.clock.every(TICK_SECONDS, partial(_record_losses, worker, queue))


@dataclass(frozen=True)
class Publish(Step):
    """Change the rate at which messages arrive."""

    per_second: float

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Set the publishing rate of the workload's queue."""
        site.queues[roles[self.on].spec.key].published_per_second = self.per_second


@dataclass(frozen=True)
class LoseChannels(Step):
    """Make the running pods stop consuming without any error. Their replacements consume again."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Disconnect the workload's running pods from its queue."""
        worker = roles[self.on]
        site.queues[worker.spec.key].hung.update(name_of(pod) for pod, _ in worker.running)


def _record_losses(worker: Workload, queue: BrokerQueue) -> None:
    """Behind a backlog, count the messages beyond the consumers' capacity as failed and the rest as slow."""
    excess = round(max(0.0, 1 - queue.measure_capacity() / queue.published_per_second), 2)
    worker.queue_losses = (excess, 1 - excess) if queue.backlog > _MAX_BACKLOG else None


_CONSUME, _SURGE = Consume(at=FROM_START), Publish(10)
_TRAITS = ("worker", "consumer")
_family = partial(
    Family,
    deliberate=True,
    needs=_TRAITS,
    replicas=2,
    companions=(Companion(BROKER_ROLE),),
    calls=(BROKER_ROLE,),
    weight=0,
    is_rotated=False,
)

FAMILIES = (
    _family("stalled-worker", (_CONSUME, LoseChannels()), "restart-stalled-worker", (ActionName.RESTART_ROLLOUT,)),
    _family("outpaced-worker", (_CONSUME, _SURGE), "add-workers", (ActionName.SCALE_WORKLOAD,)),
    _family(
        "outpaced-autoscaled-worker",
        (_CONSUME, _SURGE),
        "raise-hpa-minimum",
        (ActionName.PATCH_HPA,),
        needs=(*_TRAITS, "hpa"),
    ),
)
