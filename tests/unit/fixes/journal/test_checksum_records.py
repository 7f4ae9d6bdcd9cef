"""Revisions that differ only by a checksum share a template, but each has its own health."""

import pytest

from incident_commander._core.ports.revision_records import Observed
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.revision_log import parse_log
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.journals import start_journals
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World


def behave(context):
    is_broken = context.pod["metadata"].get("annotations", {}).get("checksum/secret", "").startswith("bad")
    return Behaviour(exit_after=1.0, exit=Exit(1)) if is_broken else Behaviour()


async def upgrade(*checksums):
    """Run each checksum for five minutes under Recreate, and return whether each earlier revision served."""
    world = World(3, rules=())
    start_journals(world.api.store, world.clock, world.prometheus)
    world.add_namespace("shop")
    world.add_node("a")
    service = Service(world, "shop", "app", behave, ("1",), 1, strategy="Recreate")
    service.deploy()
    for checksum in checksums:

        def annotate(old, checksum=checksum):
            template = old["spec"]["template"]
            metadata = template["metadata"] | {"annotations": {"checksum/secret": checksum}}
            return old | {"spec": old["spec"] | {"template": template | {"metadata": metadata}}}

        world.clock.advance(300)
        world.api.change(kinds.DEPLOYMENT, "shop", "app", annotate, manager="helm")
    world.clock.advance(60)
    cluster = world.cluster(service_account("executor"))
    ref = build_target_ref(world.api.get(kinds.DEPLOYMENT, "shop", "app"))
    history = (
        await read_situation(cluster, ref, Memory(cluster, world.clock.now, OPERATOR_NAMESPACE))
    ).revision_history
    assert history.has_failed(history.revisions[0].template, world.clock.now())
    return [history.has_served(revision) for revision in reversed(history.revisions[1:])]


@pytest.mark.parametrize(
    ("checksums", "served"),
    [(["bad"], [True]), (["good", "bad"], [True, True]), (["bad", "bad too"], [True, False])],
)
async def test_a_failure_counts_only_against_the_checksum_that_had_it(checksums, served):
    assert await upgrade(*checksums) == served


def test_a_record_without_checksums_still_opens():
    log = parse_log('["2026-01-05T09:00:00Z",0,[[["aaaaaaaa","bbbbbbbb",["cccccccc"]],1]]]')
    assert list(log.templates.values()) == [Observed.SERVED]
