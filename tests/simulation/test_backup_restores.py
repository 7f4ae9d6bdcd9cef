"""An object that a backup tool recreates without its status is not processed as new."""

import pytest

from incident_commander._processes.coordinator.fix_proposals.limits import MAX_PER_HOUR
from incident_commander._processes.coordinator.retention import Retention, Rule
from incident_commander._reporting.history.attention import needs_attention
from incident_commander._reporting.reports.verdicts import is_outage_ongoing
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixVerdict
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.names import LABEL_ARCHIVED, OPERATOR_NAMESPACE, statement_annotation
from incident_rehearsal._simulator.identities import service_account
from tests.simulation.test_fix_proposals import Shop, set_mode

VELERO = {"velero.io/backup-name": "nightly", "velero.io/restore-name": "nightly-1"}


def restore(shop, stored, labels, annotations=None):
    meta = stored["metadata"]
    metadata = {
        "name": meta["name"],
        "labels": meta["labels"] | labels,
        "annotations": meta["annotations"] if annotations is None else annotations,
    }
    shop.world.api.delete(kinds.INCIDENT, "shop", meta["name"])
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": metadata, "spec": stored["spec"]})


def read(shop, name):
    return shop.world.api.get(kinds.INCIDENT, "shop", name)


def assert_inert(stored):
    copy = Incident.model_validate(stored)
    assert (copy.status.phase, copy.status.timeline, copy.status.hypotheses) == (Phase.CLOSED, [], [])
    assert LABEL_ARCHIVED in copy.metadata.labels
    assert not needs_attention(copy)
    assert not is_outage_ongoing(copy)


async def resend_alerts(shop, stored):
    await shop.system.receive({"version": "4", "groupKey": "repeat", "alerts": stored["spec"]["alerts"]})


@pytest.mark.parametrize(
    ("labels", "annotations"), [(VELERO, {}), ({}, None), ({LABEL_ARCHIVED: "true"}, {})], ids=["velero", "any", "old"]
)
async def test_a_restored_incident_is_closed_silently_and_its_live_alert_opens_a_new_one(labels, annotations):
    shop = await Shop().escalate()
    name, pages = shop.incident.metadata.name, len(shop.pager.notices)
    stored = read(shop, name)
    shop.system.engine.stop("coordinator")
    restore(shop, stored, labels, annotations)
    await shop.wait(120)

    await resend_alerts(shop, stored)
    (new,) = (incident for incident in shop.system.incidents() if incident.metadata.name != name)
    shop.system.engine.start("coordinator")
    await shop.until(shop.system.settled)
    await shop.wait(10)

    assert_inert(read(shop, name))
    assert [notice.uid for notice in shop.pager.notices[pages:]] == [new.metadata.uid]


async def test_the_sweep_closes_a_copy_that_was_archived_before_the_operator_started():
    shop = Shop()
    shop.system.engine.stop("coordinator")
    metadata = {"name": "old", "labels": {LABEL_ARCHIVED: "true"}}
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": metadata, "spec": {"description": "slow"}})
    cluster = shop.world.cluster(service_account("coordinator"))
    await Retention(cluster, shop.world.clock, Rule(), OPERATOR_NAMESPACE).sweep()
    assert_inert(read(shop, "old"))


async def test_one_agent_cannot_pass_a_new_incident_off_as_restored():
    shop = await Shop().escalate()
    stored, key = read(shop, shop.incident.metadata.name), statement_annotation("diagnosis")
    restore(shop, stored, {}, {key: stored["metadata"]["annotations"][key]})
    await shop.until(shop.system.settled)
    assert shop.incident.status.phase is Phase.ESCALATED


async def test_a_live_incident_that_velero_labels_in_place_carries_on():
    shop = await Shop().escalate()
    stored = read(shop, shop.incident.metadata.name)
    metadata = stored["metadata"] | {"labels": stored["metadata"]["labels"] | VELERO}
    shop.world.api.store.put(kinds.INCIDENT, stored | {"metadata": metadata})
    await shop.propose(set_mode("safe"))
    assert shop.incident.status.phase is Phase.AWAITING_APPROVAL


async def test_a_restored_fix_proposal_is_refused_and_uses_up_no_limit():
    shop = await Shop().wait(600)
    spec = {"author": "bot", "reason": "it may help", "steps": [set_mode("safe")]}
    for number in range(MAX_PER_HOUR):
        shop.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": f"old-{number}", "labels": VELERO}, "spec": spec})
    await shop.wait(10)
    assert (shop.status("old-0").verdict, shop.status("old-0").reason) == (FixVerdict.REFUSED, "RestoredWithoutStatus")
    assert shop.system.incidents() == []
    await shop.propose(set_mode("safe"))


async def test_a_restored_preview_is_only_deleted():
    shop = Shop()
    spec = {"author": "bot", "reason": "it may help", "steps": [set_mode("safe")], "previewKey": "ab" * 32}
    shop.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": "preview", "labels": VELERO}, "spec": spec})
    await shop.wait(5)
    assert "status" not in shop.world.api.get(FIX_PROPOSAL, "shop", "preview")
    await shop.wait(600)
    assert not list(shop.world.api.store.scan(FIX_PROPOSAL))
