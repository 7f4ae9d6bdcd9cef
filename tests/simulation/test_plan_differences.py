"""An approver sees what a plan changes. Configuration is shown only to a user who may get its object."""

import asyncio
import json

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_commander.errors import Forbidden
from incident_rehearsal._campaign.steps import Behave, Edit, Release
from incident_rehearsal._campaign.workload import crash
from tests.simulation.test_detection import Shop
from tests.unit.cli.stage import Stage, words
from tests.unit.processes.console.rest.harness import Identity, connect, fetch

POOLER = "[pgbouncer]\npool_mode = session\nignore_startup_parameters = {}\nadmin_users = bystander\n"
OLD, NEW = "extra_float_digits", "search_path"


class Reader:
    """A user's client, which may or may not get ConfigMaps."""

    def __init__(self, cluster, may_read):
        self._cluster, self._may_read = cluster, may_read

    def __getattr__(self, name):
        return getattr(self._cluster, name)

    async def get(self, kind, namespace, name):
        if kind == kinds.CONFIG_MAP and not self._may_read:
            raise Forbidden("configmaps is forbidden")
        return await self._cluster.get(kind, namespace, name)


async def read_views(shop, incident, *, may_read):
    """Return what ``show``, ``show -o wide``, ``approve`` and the console display."""
    cluster, name = Reader(shop.world.cluster("ann"), may_read), incident.metadata.name
    stage = Stage(cluster, shop.world.clock.now())
    commands = (("show", name), ("show", name, "-o", "wide"), ("approve", name))
    pages = [(await asyncio.to_thread(stage.run, *command, answer="n\n", columns=120)).out for command in commands]
    async with connect(Identity(cluster), shop.world.clock.now) as client:
        detail = await fetch(client, f"/api/v1/incidents/shop/{name}")
    return [*map(words, pages), json.dumps(detail["plan"]["steps"])]


async def test_the_lines_of_a_reverted_configmap_are_shown_only_to_its_readers():
    shop, broken = Shop("recreate", "env-config", mode=Mode.APPROVE), {"pooler.ini": POOLER.format(NEW)}
    shop.web.patch({"data": {"pooler.ini": POOLER.format(OLD)}}, "helm", "ConfigMap")
    steps = [
        Behave(crash("cannot start"), settings=broken),
        Edit({"data": broken}, "ConfigMap"),
        Release(tag="", env={"N": "2"}),
    ]
    (incident,) = await shop.inject(steps, 200)
    assert (incident.status.phase, incident.status.plan.steps[0].target.kind) == (Phase.AWAITING_APPROVAL, "ConfigMap")
    for view in await read_views(shop, incident, may_read=True):
        assert (OLD in view, NEW in view, "bystander" in view) == (True, True, False)
    hidden = [*await read_views(shop, incident, may_read=False), *map(repr, shop.system.destinations["pager"].notices)]
    assert not [view for view in hidden if OLD in view or NEW in view]


async def test_an_argument_at_the_end_of_a_long_list_is_named_everywhere():
    shop, arguments = Shop("recreate", mode=Mode.APPROVE), [f"--collector.group{n}.enabled=true" for n in range(30)]
    Release(tag="", container={"args": arguments}).apply(shop.site, {"": shop.web})
    broken = Release(container={"args": [*arguments, "--workers", "0"]})
    (incident,) = await shop.inject([Behave(crash("cannot start"), tag=broken.tag), broken], 200)
    (page,) = shop.system.destinations["pager"].notices
    for view in [*await read_views(shop, incident, may_read=True), repr(page)]:
        assert "args loses --workers 0" in view or "args (changed items)" in view, view
