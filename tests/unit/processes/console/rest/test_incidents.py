"""Listing, authorisation, redaction and decisions."""

import base64
import json
from datetime import timedelta
from unittest.mock import AsyncMock

from structlog.testing import capture_logs

from incident_commander._facts.promql.selectors import Matcher, parse_selectors
from incident_commander._reporting.views.playback import build_playback
from incident_commander._reporting.views.summary import build_summary
from incident_commander.api import kinds
from incident_commander.api.change_query import CHANGE_QUERY
from incident_commander.api.incident import Incident, Phase
from incident_commander.errors import Forbidden, Unavailable
from tests.unit.cli.stage import PLAN, applied, incident
from tests.unit.core.consensus.council import NOW, UID
from tests.unit.processes.console.rest.harness import PATH, VIEWS, Identity, connect, fetch, read_problem, store

SECRET = "postgres://app:hunter2secret@db/app"
DECISION = {"uid": UID, "planDigest": PLAN.digest}


async def test_5000_incidents_are_paged_without_gaps_while_new_ones_arrive() -> None:
    waiting, resolved = build_summary(incident()), build_summary(incident(Phase.RESOLVED))
    summaries = [
        (resolved if n % 100 else waiting).model_copy(
            update={"name": f"web-{n:04}", "opened_at": NOW + timedelta(seconds=n // 7)}
        )
        for n in range(5000)
    ]
    client = connect(Identity(store(incident()), summaries=summaries))
    for query, total in (
        ({"state": "attention"}, 50),
        ({"state": "finished"}, 4950),
        ({"phase": "Resolved"}, 4950),
        ({"q": "WEB-004 crashafter"}, 10),
        ({"q": ".*"}, 0),
        ({"namespace": "bank"}, 0),
        ({"severity": "Info"}, 0),
    ):
        assert (await fetch(client, "/api/v1/incidents", **query))["total"] == total, query
    assert (await fetch(client, "/api/v1/health"))["counts"]["awaitingApproval"] == 50
    names, cursor = [], ""
    while cursor is not None:
        page = await fetch(client, "/api/v1/incidents", limit=500, cursor=cursor)
        names, cursor = names + [item["name"] for item in page["items"]], page["nextCursor"]
        summaries.append(waiting.model_copy(update={"opened_at": NOW + timedelta(days=1)}))
    assert names == [f"web-{n:04}" for n in reversed(range(5000))]


async def test_another_namespace_does_not_reveal_which_names_exist() -> None:
    client = connect(Identity(store(incident()), namespaces=["bank"]))
    for view in (*VIEWS, "/report"):
        existing, missing = await client.get(PATH + view), await client.get(f"{PATH}-missing{view}")
        assert read_problem(existing) == (403, "Forbidden")
        assert existing.text == missing.text


async def test_decisions_need_permission_and_an_unchanged_target() -> None:
    identity = Identity(cluster := store(incident()), verbs=["get"])
    client = connect(identity)
    decisions = (await fetch(client, PATH))["decisions"]
    assert not any(decision["enabled"] for decision in decisions)
    assert "incident-approver" in decisions[0]["disabledReason"]
    assert read_problem(await client.post(f"{PATH}/reject", json=DECISION)) == (403, "Forbidden")
    identity.verbs = ["get", "patch"]
    assert read_problem(await client.post(f"{PATH}/approve", json=DECISION)) == (409, "StaleRequest")
    for body in ({"uid": UID}, DECISION | {"approver": "bob"}):
        assert read_problem(await client.post(f"{PATH}/approve", json=body)) == (422, "InvalidRequest")
    assert cluster.patches == []
    await client.post(f"{PATH}/reject", json=DECISION | {"reason": SECRET})
    approval = cluster.patches[0][2]["spec"]["approval"]
    assert (approval["approver"], approval["decision"], SECRET in approval["reason"]) == ("ann", "Reject", False)


async def test_claim_take_over_release_and_snooze() -> None:
    client = connect(identity := Identity(store(incident())))
    await client.post(f"{PATH}/claim", json={"uid": UID})
    identity.name = "bob"
    assert read_problem(await client.post(f"{PATH}/claim", json={"uid": UID})) == (409, "ClaimHeld")
    assert [item["takeOverFrom"] for item in (await fetch(client, PATH))["decisions"] if item["warnings"]] == ["ann"]
    for action, body in (("claim", {"takeOverFrom": "ann"}), ("release", {}), ("snooze", {"seconds": 60})):
        assert (await client.post(f"{PATH}/{action}", json={"uid": UID, **body})).status_code == 200
    detail = await fetch(client, PATH)
    assert (detail["summary"]["claimedBy"], detail["snooze"]["by"]) == (None, "bob")


async def test_views_downloads_envelopes_and_errors_are_redacted() -> None:
    stored, text = incident(execution=applied()).to_json(), f"Deployment/bank/ledger-db rejects {SECRET}"
    status = stored["status"]
    vote, plan, hypothesis = status["consensus"]["votes"][0], status["plan"], status["hypotheses"][0]
    status["message"] = status["story"] = status["timeline"][0]["message"] = vote["message"] = text
    plan["summary"] = plan["steps"][0]["summary"] = hypothesis["summary"] = hypothesis["evidence"][0]["value"] = text
    plan["steps"][0]["preImage"][0]["value"] = json.dumps(SECRET)
    envelope = json.loads(vote["envelope"])
    payload = json.loads(base64.b64decode(envelope["payload"]))
    payload["body"]["message"] = text
    encoded = base64.b64encode(json.dumps(payload, sort_keys=True, separators=(",", ":")).encode()).decode()
    vote["envelope"] = vote["envelope"].replace(envelope["payload"], encoded)
    client = connect(Identity(cluster := store(Incident.model_validate(stored))))
    for view in (*VIEWS, *(f"/report?format={name}" for name in ("html", "markdown", "json"))):
        response = await client.get(PATH + view)
        assert response.status_code == 200, view
        assert [hidden for hidden in ("hunter2secret", "ledger-db", encoded) if hidden in response.text] == [], view
        assert "rejects" in response.text or view in ("/changes", "/similar")
    assert (await fetch(client, f"{PATH}/votes"))["result"] == "Failed"
    for error, status_code in ((Unavailable(SECRET), 503), (RuntimeError(SECRET), 500)):
        cluster.refuse["get", kinds.INCIDENT.resource] = error
        with capture_logs():
            response = await client.get(PATH)
        assert (read_problem(response)[0], "hunter2secret" in response.text) == (status_code, False)


async def test_missing_roles_become_gaps_or_name_the_role() -> None:
    client = connect(Identity(cluster := store(incident())))
    for kind in (kinds.AGENT, kinds.CONFIG_MAP, kinds.REMEDIATION_POLICY):
        cluster.refuse |= {(verb, kind.resource): Forbidden("forbidden") for verb in ("get", "list")}
    cluster.refuse["create", CHANGE_QUERY.resource] = Forbidden("forbidden")
    assert (await fetch(client, f"{PATH}/votes"))["result"] == "Incomplete"
    for view, role in (("votes", "incident-verifier"), ("changes", "changes-reader"), ("similar", "records-reader")):
        assert role in (await fetch(client, f"{PATH}/{view}"))["gaps"][0]
    for route, role in (("agents", "verifier"), ("policies", "verifier"), ("statistics", "records-reader")):
        assert role in (await client.get(f"/api/v1/{route}")).json()["advice"]
    assert (await fetch(client, "/api/v1/status"))["breaker"] is None


async def test_plots_cannot_query_another_namespace() -> None:
    stored = incident().to_json()
    stored["spec"]["targetRef"]["namespace"] = "bank"
    stored["status"]["hypotheses"][0]["evidence"] = [{"kind": "Metric", "ref": 'up or balance{namespace="bank"}'}]
    metrics = AsyncMock(**{"query_range.return_value": []})
    await fetch(connect(Identity(store(Incident.model_validate(stored))), metrics=metrics), f"{PATH}/evidence")
    (call,) = metrics.query_range.call_args_list
    assert [Matcher("namespace", "=", "shop") in item.matchers for item in parse_selectors(call.args[0].promql)] == [
        True
    ] * 2


async def test_playback_shows_a_quarantine_from_when_it_happened_and_reports_dropped_entries() -> None:
    stored = incident().to_json()
    timeline, liar = stored["status"]["timeline"], stored["status"]["consensus"]["members"][2]["agent"]
    timeline.append(timeline[-1] | {"reason": "AgentQuarantined", "message": f"{liar}: voted twice", "serial": 70})
    playback = await fetch(connect(Identity(store(Incident.model_validate(stored)))), f"{PATH}/playback")
    quarantined = [
        [agent["agent"] for agent in frame["agents"] if agent["state"] == "quarantined"] for frame in playback["frames"]
    ]
    assert (quarantined[0], quarantined[-1]) == ([], [liar])
    assert "3 of its 70" in playback["gaps"][0]


def test_a_recommendation_needs_attention_until_its_alert_resolves() -> None:
    stored = incident(Phase.CLOSED, outcome="Recommended").to_json()
    assert build_summary(Incident.model_validate(stored)).needs_attention
    alert = stored["spec"]["alerts"][0]
    alert |= {"status": "resolved", "endsAt": alert["startsAt"]}
    assert not build_summary(Incident.model_validate(stored)).is_open


def test_votes_keep_their_time_but_never_follow_the_quorum() -> None:
    stored = incident().to_json()
    status = stored["status"]
    status["timeline"] = [
        {"at": NOW + timedelta(seconds=seconds), "actor": "coordinator", "reason": reason, "phase": phase}
        for seconds, reason, phase in (
            (1, "RoundOpened", "Voting"),
            (3, "StatementRefused", None),
            (6, "QuorumReached", None),
        )
    ]
    for vote, seconds in zip(status["consensus"]["votes"], (0, 2, 4, 4, 5, 9), strict=True):
        vote["at"] = NOW + timedelta(seconds=seconds)
    frames = build_playback(Incident.model_validate(stored)).frames
    assert [(frame.at - NOW).seconds for frame in frames if frame.agent] == [1, 2, 4, 4, 5, 6]
    assert (frames[-1].reason, frames[-1].approvals) == ("QuorumReached", 6)
