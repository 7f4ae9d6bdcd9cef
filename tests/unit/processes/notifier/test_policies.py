"""A NotificationPolicy says itself whether it is understood, and whether its messages arrive."""

from typing import Any

import pytest

from incident_commander._processes.notifier.policies import (
    Policies,
    build_default_policy,
    find_policy_errors,
    parse_policies,
)
from incident_commander.api import kinds
from incident_commander.errors import Forbidden
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.world import World
from tests.unit.cli.stage import FakeCluster
from tests.unit.processes.notifier.story import NOON, policy

ALWAYS = {"from": "00:00", "to": "24:00", "severities": []}


@pytest.mark.parametrize(
    ("spec", "said"),
    [
        ({"notify": [{"destination": "chat"}]}, ""),
        ({"notify": [{"destination": "caht"}]}, "unknown destination caht"),
        ({"escalation": [{"after": "5m", "destinations": ["lead"]}]}, "unknown destination lead"),
        ({"quietHours": [{"timezone": "Europe/Wien", "from": "22:00", "to": "07:00"}]}, "'Europe/Wien' is unknown"),
        ({"quietHours": [ALWAYS]}, "cover the whole week, so severity Critical, Warning, Info"),
        ({"escalation": [{"after": "0m", "destinations": ["chat"]}]}, "after is 0"),
    ],
)
def test_what_the_api_server_cannot_check_is_told(spec: dict[str, Any], said: str) -> None:
    found = "; ".join(find_policy_errors(policy(**spec), ["chat"], NOON))
    assert (said in found) if said else found == ""


def test_one_that_a_newer_version_wrote_takes_nothing_from_the_others() -> None:
    newer = {"metadata": {"name": "newer"}, "spec": {"notify": "everybody"}}
    found, unread = parse_policies([newer, policy(notify=[{"destination": "chat"}]).to_json()])
    assert ([one.metadata.name for one in found], list(unread)) == (["shop"], ["newer"])


async def test_its_status_says_so_and_is_written_only_when_that_changes() -> None:
    world = World(1)
    world.apply(kinds.NOTIFICATION_POLICY, None, policy(notify=[{"destination": "chat"}]).to_json())
    problems = {"chat": ""}
    policies = Policies(
        world.cluster(service_account("coordinator")), world.clock, build_default_policy(["chat"]), lambda: problems
    )

    async def conditions() -> dict[str, str]:
        await policies.read()
        stored = world.api.store.get(kinds.NOTIFICATION_POLICY, None, "shop")
        return {found["type"]: found["status"] for found in stored["status"]["conditions"]}

    assert policies.rules is None
    assert await conditions() == {"Accepted": "True", "Delivering": "True"}
    assert policies.rules is not None
    assert [one.metadata.name for one in policies.rules.policies] == ["shop"]
    writes = len(list(world.audit.writes()))
    await policies.read()
    assert len(list(world.audit.writes())) == writes
    problems["chat"] = "chat.example answered 503"
    assert await conditions() == {"Accepted": "True", "Delivering": "False"}


async def test_each_has_an_answer_also_where_nothing_is_set_up_and_where_it_is_not_understood() -> None:
    newer = {"kind": "NotificationPolicy", "metadata": {"name": "newer"}, "spec": {"notify": "everybody"}}
    cluster = FakeCluster(policy(notify=[{"destination": "chat"}]).to_json(), newer)
    policies = Policies(cluster, World(1).clock, build_default_policy([]), dict)
    await policies.read()
    said = {name: body["status"]["conditions"][0] for _, name, body in cluster.patches}
    assert {name: (found["status"], found["reason"]) for name, found in said.items()} == {
        "shop": ("False", "InvalidValue"),
        "newer": ("False", "NotUnderstood"),
    }
    assert "add it to the chart's notifications.destinations, which is empty" in said["shop"]["message"]
    assert "spec.notify" in said["newer"]["message"]
    await policies.read()
    assert len(cluster.patches) == 2, "it is said once"


async def test_where_they_cannot_be_read_messages_go_on_as_without_any() -> None:
    world = World(1)
    world.faults.inject(lambda: Forbidden("cannot list resource"), writes=False)
    policies = Policies(
        world.cluster(service_account("coordinator")), world.clock, build_default_policy(["chat"]), dict
    )
    await policies.read()
    assert policies.rules is not None
    assert policies.rules.policies == ()
