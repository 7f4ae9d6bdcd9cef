"""Submission of proposed fixes: retries, credentials and errors."""

import asyncio
from datetime import timedelta
from typing import Any

import pytest

from incident_commander._processes.user_requests.errors import DecisionRefused, InvalidRequest, PermissionMissing
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest
from incident_commander._processes.user_requests.fix_proposals.tools import FixTools
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.fix_proposal.preview import FixPreview, PreviewRefusal
from incident_commander.api.names import vote_annotation
from incident_commander.errors import Forbidden, NotFound, Unavailable
from tests.unit.cli.stage import incident
from tests.unit.processes.user_requests.fixes import REQUEST, FixCluster, finish

SECRET = "hunter2hunter2"
ENV = "/spec/template/spec/containers/0/env"


async def submit(cluster: FixCluster, after: str | None = None, author: str = "ann", **request: Any) -> str:
    spec = FixRequest(**REQUEST | request).to_spec(author)
    return (await client.submit_fix(cluster, "shop", spec, clock=cluster, after=after)).proposal.metadata.name


async def test_concurrent_late_and_reworded_retries_are_one_proposal() -> None:
    cluster = FixCluster()
    names = await asyncio.gather(*(submit(cluster) for _ in range(3)))
    await cluster.sleep(3600)
    assert {*names, await submit(cluster, reason="Reworded", after=names[0])} == {names[0]}
    assert len(cluster.fixes) == 1
    assert await submit(cluster, author="bob") != names[0]


async def test_new_attempt_is_idempotent_even_after_the_first_is_deleted() -> None:
    cluster = FixCluster(finish("Refused"))
    first = await submit(cluster)
    assert await submit(cluster) == first
    second = await submit(cluster, after=first)
    del cluster.objects[FIX_PROPOSAL.resource, "shop", first]
    assert await submit(cluster, after=first) == second != first


@pytest.mark.parametrize(
    ("verdict", "reason", "count"),
    [
        ("Refused", "ProposalTimedOut", 2),
        ("Refused", "NotMeasurable", 2),
        ("Refused", "ExecutionTimedOut", 2),
        ("Unverified", "ExecutionTimedOut", 1),
        ("Refused", "AboveBound", 1),
    ],
)
async def test_a_fix_that_timed_out_before_any_write_is_no_repeat(verdict: str, reason: str, count: int) -> None:
    cluster = FixCluster(finish(verdict, reason=reason))
    assert len({await submit(cluster), await submit(cluster)}) == count


@pytest.mark.parametrize(("seconds", "failing", "count"), [(60, "db", 1), (60, "web", 2), (301, "db", 2)])
async def test_later_outage_gets_a_new_proposal(seconds: int, failing: str, count: int) -> None:
    cluster = FixCluster(finish("Remediated"))
    for name, target in (("web-crash", "web"), ("later", failing)):
        meta = {"name": name, "namespace": "shop", "creationTimestamp": cluster.now().isoformat()}
        cluster.put(kinds.INCIDENT, {"metadata": meta, "spec": {"targetRef": {"kind": "Deployment", "name": target}}})
        await submit(cluster)
        await cluster.sleep(seconds)
    assert len(cluster.fixes) == count


async def test_proposal_of_another_author_is_neither_adopted_nor_withdrawn() -> None:
    cluster = FixCluster()
    taken = await submit(cluster)
    cluster.fixes[0]["spec"]["author"] = "bob"
    assert await submit(cluster) == await submit(cluster) != taken
    with pytest.raises(PermissionMissing):
        await client.withdraw_fix(cluster, "shop", taken, author="ann")


@pytest.mark.parametrize(
    "step",
    [
        {"patch": {"data": {"DB_PASSWORD": SECRET}}},
        {"patch": {"data": {"URL": "postgres://app:[REDACTED:url]@db"}}},
        {"patch": f"data: {{a: b}}  # was postgres://app:{SECRET}@db"},
        {"patch": [{"op": "add", "path": "/data/DB_PASSWORD", "value": SECRET}]},
        {"target": "deploy/web", "patch": [{"op": "replace", "path": f"{ENV}/0/value", "value": SECRET}]},
        {"target": "deploy/web", "action": "SetEnv", "parameters": {"name": "DB_PASSWORD", "value": SECRET}},
        {"target": "secret/web", "patch": {"stringData": {"a": SECRET}}},
    ],
)
async def test_credentials_and_markers_are_never_stored(step: dict[str, Any]) -> None:
    cluster, spec = FixCluster(), FixRequest(reason="x", steps=[{"target": "cm/web"} | step]).to_spec("ann")
    for send in (client.preview_fix, client.submit_fix):
        with pytest.raises(InvalidRequest, match="step 1") as refusal:
            await send(cluster, "shop", spec, clock=cluster)
        assert SECRET not in str(refusal.value)
    assert cluster.writes == 0


async def test_secret_reference_is_accepted_and_the_reason_redacted() -> None:
    cluster, variable = FixCluster(), {"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "db", "key": "token"}}}
    patch = [
        {"op": "add", "path": f"{ENV}/-", "value": variable},
        {"op": "add", "path": f"{ENV}/1/value", "value": "b"},
    ]
    await submit(cluster, steps=[{"target": "deploy/web", "patch": patch}], reason=f"postgres://app:{SECRET}@db fails")
    assert SECRET not in str(cluster.fixes[0])


@pytest.mark.parametrize(
    ("error", "advice"),
    [
        (None, "verification agent"),
        (NotFound("the server could not find the requested resource"), "preset approve or auto"),
        (Forbidden("denied request: proposed fixes are off"), "preset approve or auto"),
        (Forbidden('User "ann" cannot create resource "fixproposals"'), "incident-proposer"),
    ],
)
async def test_errors_name_the_next_step(error: Any, advice: str) -> None:
    cluster = FixCluster()
    cluster.preview, cluster.refuse["create", FIX_PROPOSAL.resource] = None, error
    with pytest.raises(DecisionRefused) as refusal:
        await client.preview_fix(cluster, "shop", FixRequest(**REQUEST).to_spec("ann"), clock=cluster)
    assert advice in refusal.value.advice


async def test_wait_outlasts_an_outage_and_the_verdict_before_a_withdrawal() -> None:
    cluster = FixCluster(finish("Remediated"))
    name, errors = await submit(cluster), [None, Unavailable("down")]
    await client.withdraw_fix(cluster, "shop", name, author="ann")

    def advance(_: object) -> None:
        cluster.refuse["get", FIX_PROPOSAL.resource] = errors.pop()
        cluster.fixes[0]["status"] = finish("Undone")

    fix = await client.wait_for_fix(cluster, "shop", name, clock=cluster, timeout_seconds=9, on_progress=advance)
    assert fix.status.verdict == "Undone"


@pytest.mark.parametrize("failures", [2, 3])
async def test_a_preview_whose_reads_failed_is_repeated_twice(failures: int) -> None:
    failed = FixPreview(refusals=[PreviewRefusal(reason="PreviewUnavailable", message="try again")])
    responses = [failed] * failures + [FixPreview()]

    class BusyCluster(FixCluster):
        async def create(self, *arguments, **options):
            self.preview = responses.pop(0)
            return await super().create(*arguments, **options)

    cluster, spec = BusyCluster(), FixRequest.model_validate(REQUEST).to_spec("ann")
    assert (await client.preview_fix(cluster, "shop", spec, clock=cluster) == failed) is (failures == 3)


async def test_an_unfinished_wait_reports_the_time_left_and_the_checks() -> None:
    cluster, stored = FixCluster({"phase": "Verifying", "incident": "web-crash"}), incident().to_json()
    tools, name = FixTools(cluster, "ann", cluster), await submit(cluster)
    assert "windowSecondsLeft" not in await tools.wait_for_fix("shop", name, 0)
    check = {"name": "UsersServed", "result": "Fail", "message": f"40% fail at postgres://app:{SECRET}@db"}
    deadline = cluster.now() + timedelta(seconds=400)
    stored["status"]["verification"] = {"deadline": deadline.isoformat(), "checks": [check]}
    cluster.put(kinds.INCIDENT, stored)
    result = await tools.wait_for_fix("shop", name, 300)
    assert result["windowSecondsLeft"] == 100
    assert "40% fail" in result["pendingChecks"][0]
    assert SECRET not in str(result)


@pytest.mark.parametrize(("reason", "advice"), [("FieldNotAllowed", "Correct"), ("PreviewUnavailable", "Retry")])
async def test_a_refused_preview_stops_a_new_fix_but_not_a_retry(reason: str, advice: str) -> None:
    cluster, steps = FixCluster(finish("Remediated")), FixRequest(**REQUEST).steps
    cluster.preview = FixPreview(refusals=[PreviewRefusal(reason=reason, message="no")])
    tools = FixTools(cluster, "ann", cluster)
    for result in (await tools.preview_fix("shop", steps), await tools.propose_fix("shop", steps, "a guess")):
        assert (result["refusals"][0]["reason"], advice in result["next"], cluster.fixes) == (reason, True, [])
    name = await submit(cluster)
    assert (await tools.propose_fix("shop", steps, "a guess"))["name"] == name
    assert "refusals" in await tools.propose_fix("shop", steps, "a guess", after=name)


@pytest.mark.parametrize("reason", ["ProposalTimedOut", "QuorumNotReached", "AboveBound"])
async def test_a_retry_is_advised_only_if_the_agents_did_not_respond(reason: str) -> None:
    name = await submit(cluster := FixCluster(finish("Refused", reason=reason)))
    result = await FixTools(cluster, "ann", cluster).wait_for_fix("shop", name)
    assert (f'after="{name}"' in result["next"]) is (reason != "AboveBound")


def test_the_schema_offers_only_proposable_actions() -> None:
    schema = str(FixRequest.model_json_schema())
    assert ("EvictPod" in schema, "RunJob" in schema, "DrainNode" in schema) == (True, True, False)


@pytest.mark.parametrize(
    ("phase", "awaited"),
    [
        ("Planning", "the resolution agent"),
        ("Voting", "votes from detection, prediction ("),
        ("Executing", "the executor"),
    ],
)
async def test_an_unfinished_wait_names_the_awaited_components(phase: str, awaited: str) -> None:
    cluster, stored = FixCluster({"phase": "Voting", "incident": "web-crash"}), incident().to_json()
    members = [{"agent": role, "role": role, "keyIds": []} for role in ("detection", "prediction")]
    deadline = cluster.now() + timedelta(seconds=40)
    stored["status"] |= {"phase": phase, "deadline": deadline.isoformat(), "consensus": {"members": members}}
    stored["metadata"]["annotations"] = {vote_annotation("detection"): "malformed"}
    cluster.put(kinds.INCIDENT, stored)
    result = await FixTools(cluster, "ann", cluster).wait_for_fix("shop", await submit(cluster), 0)
    assert (result["waitingFor"].startswith(awaited), result["timeoutSecondsLeft"]) == (True, 40)
