"""Failing releases among many failing peers, in which the agents decide on narrowed evidence.

A user reports the service and no alert fires, because storm control would merge the alerts and prevent any vote.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import NEXT_TAG, Behave, OpenIncident, Release, SetNode, Step
from incident_rehearsal._campaign.workload import Workload, crash
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES

_PEERS = tuple(f"peer-{letter}" for letter in "abcdefghijkl")
_BUG = Behave(crash("KeyError: 'tax_rate'"), tag=NEXT_TAG)
_NODE_FAULT = Behave(crash("Fatal glibc error: CPU does not support x86-64-v2"), tag=NEXT_TAG)
_DISK_FULL = 'ERROR:  could not extend file "base/16384/2619": No space left on device'
_CHAIN = (
    Companion("api", calls=("store",), name="api"),
    Companion("store", calls=("postgres",), name="store"),
    Companion("postgres", name="postgres"),
)


@dataclass(frozen=True)
class _StopRegistry(Step):
    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        site.world.registry.is_down = True


@dataclass(frozen=True)
class _Migrate(Step):
    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        for _, container in roles[self.on].running:
            container.write_log(
                f"{kube_time(site.world.clock.now())} Successfully applied 1 migration to schema public"
            )


def _build_family(
    name: str,
    *steps: Step,
    companions: tuple[Companion, ...] = (),
    calls: tuple[str, ...] = (),
    needs: tuple[str, ...] = (),
) -> Family:
    """Add peers whose releases fail just after the service's. The comparison of votes judges the fix."""
    # With one field manager, the releases would be one deployment, which is diagnosed from all evidence.
    peers = (Release(UNPUBLISHED_TAG, on=peer, at=5, manager=f"{peer}-pipeline") for peer in _PEERS)
    return Family(
        f"{name}-among-failing-peers",
        (*steps, *peers, OpenIncident(at=185)),
        mitigations=(
            ActionName.ROLLBACK_ROLLOUT,
            ActionName.SET_RESOURCES,
            ActionName.CORDON_NODE,
            ActionName.DRAIN_NODE,
        ),
        needs=needs,
        companions=(*(Companion(peer, traits=("faulty",)) for peer in _PEERS), Companion("idle"), *companions),
        calls=calls,
        disabled_alerts=tuple(rule.alert for rule in DEFAULT_RULES),
        alert_seconds=0,
        weight=0,
    )


FAMILIES = (
    _build_family("missing-image", Release(UNPUBLISHED_TAG)),
    _build_family("crash", _BUG, Release()),
    _build_family("oom-kill", Behave(of_limit={"memory_bytes": 1.2}, tag=NEXT_TAG), Release()),
    _build_family("registry-outage", _StopRegistry(), Release()),
    _build_family("lost-node", _BUG, Release(), SetNode("lost", on="idle", at=30)),
    _build_family(
        "faulty-node",
        *(replace(step, on=role) for role in ("", "mail", "feed") for step in (_NODE_FAULT, Release())),
        companions=(Companion("mail", traits=("pinned",)), Companion("feed", traits=("pinned",))),
        needs=("pinned",),
    ),
    _build_family(
        "faulty-distant-database",
        Behave({"periodic_log": _DISK_FULL}, on="postgres", at=-60),
        Behave({"periodic_log": f"ERROR query to postgres:5432 failed: {_DISK_FULL}"}, on="store", at=-60),
        Behave({"periodic_log": "ERROR GET http://store:80/prices: 500 Internal Server Error"}, on="api", at=-60),
        Behave(crash("FATAL: GET http://api:80/prices: 500 Internal Server Error"), tag=NEXT_TAG),
        Release(),
        companions=_CHAIN,
        calls=("api",),
    ),
    _build_family(
        "migrated-database",
        _Migrate(on="postgres", at=10),
        _BUG,
        Release(),
        companions=(Companion("postgres"),),
        calls=("postgres",),
    ),
)
