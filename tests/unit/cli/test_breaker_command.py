"""breaker: seen by everybody, closed by a person under the person's own name."""

from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.errors import Forbidden, NotFound
from tests.unit.cli.stage import HOSTILE, FakeCluster, Stage, words

NAMESPACE = "incident-commander"


def stage(**data: str) -> Stage:
    item = {"kind": "ConfigMap", "metadata": {"namespace": NAMESPACE, "name": BREAKER_CONFIG_MAP}, "data": data}
    return Stage(FakeCluster(item))


def tripped(reason: str = "3 of the last 5 attempts failed") -> Stage:
    return stage(state="Tripped", reason=reason, trippedAt="2026-03-01T11:00:00.000Z")


def test_a_breaker_that_never_tripped_is_closed() -> None:
    ran = Stage().run("breaker", "status")
    assert (ran.code, "closed" in ran.out) == (0, True)


def test_a_tripped_one_says_since_when_why_and_how_to_reset_it() -> None:
    out = words(tripped().run("breaker", "status").out)
    assert "Stopped by the circuit breaker at 2026-03-01 11:00:00Z: 3 of the last 5 attempts failed" in out
    assert "incident resume" in out


def test_of_one_that_a_person_tripped_it_says_what_the_api_server_knows() -> None:
    where = stage(state="Tripped", reason="we look into it")
    written = {"manager": "kubectl-create", "time": "2026-03-01T11:30:00Z", "fieldsV1": {"f:data": {"f:state": {}}}}
    where.cluster.objects["configmaps", NAMESPACE, BREAKER_CONFIG_MAP]["metadata"]["managedFields"] = [written]
    out = words(where.run("breaker", "status").out)
    assert "Stopped by a user (kubectl-create) at 2026-03-01 11:30:00Z: we look into it" in out


def test_reset_asks_and_records_who_when_and_why() -> None:
    where = tripped()
    assert where.run("breaker", "reset", "--reason", "registry is back", answer="y\n").code == 0
    ((resource, name, body),) = where.cluster.patches
    assert (resource, name) == ("configmaps", BREAKER_CONFIG_MAP)
    assert body["data"] == {
        "state": "Closed",
        "reason": "",
        "resetAt": "2026-03-01T12:00:00.000Z",
        "resetBy": "jane@example.com",
        "resetReason": "registry is back",
    }


async def test_the_executor_reads_what_was_written() -> None:
    where = tripped()
    item = where.cluster.objects[("configmaps", NAMESPACE, BREAKER_CONFIG_MAP)]
    item["data"] = {"state": "Closed", "reason": "", "resetAt": "2026-03-01T12:00:00.000Z"}
    breaker, reset_at = await read_breaker(where.cluster, NAMESPACE)
    assert not breaker.tripped
    assert reset_at == where.now


def test_without_a_yes_it_stays_tripped() -> None:
    where = tripped()
    assert where.run("breaker", "reset", answer="n\n").code == 1
    assert where.cluster.patches == []


def test_a_closed_one_is_not_reset() -> None:
    where = stage(state="Closed")
    assert where.run("breaker", "reset", "-y").code == 1
    assert where.cluster.patches == []


def test_a_hostile_reason_stays_text() -> None:
    where = tripped(HOSTILE)
    for command in ("status", "reset"):
        assert not {"\x1b", "\x9b", "\x07", "\r", "\u202e"} & set(where.run("breaker", command, answer="y\n").out)


def test_without_the_resources_it_is_not_said_to_be_closed() -> None:
    where = Stage()
    where.cluster.refuse[("list", "remediationpolicies.incidentcommander.io")] = NotFound("no such resource")
    ran = where.run("breaker", "status")
    assert (ran.code, ran.out) == (3, "")
    assert "it is not installed" in words(ran.err)
    assert "install the chart" in words(ran.err)


def test_who_may_not_read_policies_is_told_of_the_breaker_all_the_same() -> None:
    where = Stage()
    where.cluster.refuse[("list", "remediationpolicies.incidentcommander.io")] = Forbidden("no")
    assert "closed" in where.run("breaker", "status").out


def test_a_namespace_breaker_is_listed_and_reset_by_name() -> None:
    where = stage(**{"shop.state": "Tripped", "billing.state": "Tripped"})
    assert "resume -n shop" in where.run("breaker", "status").out
    assert where.run("breaker", "reset", "-y").code != 0
    assert "resume -n billing" in where.run("breaker", "reset", "-n", "shop", "-y").out
    ((_, _, body),) = where.cluster.patches
    assert body["data"]["shop.state"] == "Closed"
    assert all(key.startswith("shop.") for key in body["data"])
