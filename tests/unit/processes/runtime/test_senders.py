"""A misconfigured destination is reported, and affects neither the coordinator nor other destinations."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from incident_commander._core.ports import TakesFiles
from incident_commander._processes.runtime.deciding import add_decisions
from incident_commander._processes.runtime.notifying import Notifying
from incident_commander._processes.runtime.senders import build_senders
from incident_commander.api import kinds
from incident_commander.errors import NotDelivered
from incident_commander.settings import Settings
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.world import World
from tests.unit.adapters.destinations.conftest import nothing_leaves_this_machine
from tests.unit.adapters.destinations.products import PRODUCTS
from tests.unit.adapters.destinations.products.pagers import PagerDuty
from tests.unit.adapters.destinations.products.product import Product
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE

__all__ = ["nothing_leaves_this_machine"]


def settings_with(folder: Path, destinations: object, **more: Any) -> Settings:
    (folder / "destinations.yaml").write_text(json.dumps(destinations))
    return Settings(notify_destinations_file=folder / "destinations.yaml", **more)


@pytest.mark.parametrize(
    ("destinations", "links", "names"),
    [
        ({"bad": {"type": "teams", "urlFile": "/missing"}}, {}, {"bad"}),
        ({"bad": {"type": "pigeon"}}, {}, {"bad"}),
        ({"Bad Name": {"type": "teams"}}, {}, set()),
        (["not a map"], {}, set()),
        ({}, {"Logs": "https://logs.example/{typo}"}, set()),
    ],
)
async def test_coordinator_starts_and_posts_an_event(
    destinations: object, links: dict[str, str], names: set[str], tmp_path: Path
) -> None:
    world, jobs = World(1), {}
    settings = settings_with(tmp_path, destinations, notify_links=links)
    process: Any = SimpleNamespace(
        settings=settings,
        clock=world.clock,
        telemetry=None,
        metrics=None,
        person=None,
        add=lambda *_, **__: None,
        repeat=lambda name, job, _: jobs.update({name: job}),
    )
    cluster, lease = world.cluster(service_account("coordinator")), cast("Any", None)
    notifying = Notifying(process, cluster)
    notifying.begin(lease)
    add_decisions(process, cluster, lease)
    await jobs["notification-settings-0"]()
    assert set(notifying.destinations) == names
    assert [event["reason"] for event in world.api.store.scan(kinds.EVENT, settings.namespace)] == [
        "MessageNotDelivered"
    ]


@pytest.mark.parametrize("kind", PRODUCTS)
async def test_healthy_destination_delivers_with_cluster_labels(kind: type[Product], tmp_path: Path) -> None:
    async with (product := kind()).serving():
        entries = {
            "bad": {"type": product.type},
            "good": {"type": product.type, **product.options(tmp_path, product.key)},
        }
        senders, problems = build_senders(settings_with(tmp_path, entries, cluster_labels={"cluster": "east"}))
        assert problems.keys() == {"bad"}
        with pytest.raises(NotDelivered):
            await senders["bad"].send(NOTICE, KEY)
        await senders["good"].send(NOTICE, KEY)
    assert "cluster=east" in product.read[0]
    assert isinstance(senders["good"], TakesFiles) == (product.type in ("slack-app", "email", "ses"))


async def test_corrected_secret_takes_effect_without_a_restart(tmp_path: Path) -> None:
    async with (pager := PagerDuty()).serving():
        options = pager.options(tmp_path, "")
        senders, _ = build_senders(settings_with(tmp_path, {"pager": {"type": pager.type, **options}}))
        with pytest.raises(NotDelivered) as error:
            await senders["pager"].send(NOTICE, KEY)
        assert not error.value.final
        pager.options(tmp_path, pager.key)  # rewrites the key file
        await senders["pager"].send(NOTICE, KEY)
    assert pager.alerts == {NOTICE.uid: "trigger"}
