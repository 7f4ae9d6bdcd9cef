"""Previews of proposed fixes, and the proposers' record afterwards."""

import copy
import json
import zlib

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from incident_commander._facts.changes.edited import list_edits
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.runtime.fix_previews.responder import MAX_PREVIEWS_PER_MINUTE
from incident_commander._reporting.audit.event import build_snapshot
from incident_commander._reporting.change_queries.encryption import decrypt
from incident_commander._reporting.history.record import record_of
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.views.incident_report import _build_remediation
from incident_commander._reporting.views.scorecard import ProposerScore, build_scorecard
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixVerdict
from incident_commander.api.fix_proposal.preview import FixPreview
from incident_commander.api.impact import Impact
from tests.simulation.test_fix_proposals import Shop, set_mode

KEY = X25519PrivateKey.generate()
PUBLIC_KEY = KEY.public_key().public_bytes_raw().hex()


def decode(response):
    return FixPreview.model_validate_json(zlib.decompress(decrypt(response, KEY)))


async def preview(shop, *steps, **spec):
    name = f"preview-{len(list(shop.world.api.store.scan(FIX_PROPOSAL)))}"
    shop.submit(*steps, name=name, previewKey=PUBLIC_KEY, **spec)
    assert await shop.system.engine.run(seconds=3, until=lambda: bool(shop.status(name).preview))
    assert shop.status(name).phase == "Finished"
    return decode(shop.status(name).preview)


def score(shop):
    now = shop.world.clock.now()
    record = record_of(shop.incident, Impact(since=now, until=now), None, followed=None)
    return build_scorecard(ScorecardData(90, [record], [])).namespaces[0]


async def test_a_preview_predicts_the_plan_and_the_results_are_credited_to_the_author():
    shop = await Shop().escalate()
    shown = await preview(shop, set_mode("slow"))
    assert (shown.refusals, shown.incident, shop.mode) == ([], shop.incident.metadata.name, "fast")
    assert '+ "slow"' in shown.steps[0].diff
    assert "permission to patch" in shown.approval
    assert (await shop.apply(set_mode("slow"), name="wrong")).verdict is FixVerdict.UNDONE
    assert shown.steps[0].summary == shop.incident.status.plan.steps[0].summary

    await shop.apply(set_mode("safe"))
    assert score(shop).proposers == [
        ProposerScore(author="bot", applied=2, remediated=1, no_harm=0, failed=1, undone=1)
    ]
    assert score(shop).actions == []
    assert "by bot (FixProposal wrong)" in str(list(_build_remediation(shop.incident)))
    attempts = build_snapshot(shop.incident.to_json())["status"]["execution"]["attempts"]
    assert attempts[-1]["fixProposal"]["author"] == "bot"


async def test_a_file_with_a_credential_is_edited_and_restored_without_exposing_it():
    shop, original = Shop(), "redis:\n  addr: cache:6379 \r\nhttp:\n  secret: reference-only\n\n"
    shop.world.set_config("shop", "settings", {"config.yml": original})
    await shop.wait(600)

    def read_file():
        return shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"]["config.yml"]

    edit = json.dumps({"key": "config.yml", "old": "addr: cache:6379", "new": "addr: cache:6380"})
    steps = (
        {"target": {"kind": "ConfigMap", "name": "settings"}, "patch": edit, "patchType": "text"},
        set_mode("broken"),
    )
    shown = await preview(shop, *steps)
    assert shown.refusals == []
    assert "cache:6380" in shown.steps[0].diff
    await shop.propose(*steps)
    shop.decide("Approve")
    await shop.until(lambda: read_file() == original.replace("6379", "6380"))
    status = await shop.finish()
    assert (status.verdict, read_file()) == (FixVerdict.UNDONE, original)
    assert "reference-only" not in str((shown, status, shop.incident, list(shop.world.api.store.scan(kinds.EVENT))))


async def test_a_preview_is_redacted_leaves_nothing_behind_and_refuses_as_the_submission_does():
    shop = Shop()
    shop.world.set_config("shop", "settings", {"COLOUR": "red", "DB": "postgres://app:Zq8wT4kLm2@db/shop"})
    await shop.wait(600)
    target = {"kind": "ConfigMap", "name": "settings"}
    shown = await preview(shop, {"target": target, "patch": json.dumps({"data": {"COLOUR": "blue"}})})
    assert (shown.refusals, shown.incident) == ([], None)
    assert '- "red"' in shown.steps[0].diff
    assert "UsersServed" in str(shown.checks)
    assert [workload.name for workload in shown.blast_radius.dependants] == ["web"]
    assert "Zq8wT4kLm2" not in str(await preview(shop, {"target": target, "patch": "data: {DB: none}"}))
    forbidden = set_mode("") | {"patch": "spec: {template: {spec: {hostNetwork: true}}}"}
    (refusal,) = (await preview(shop, forbidden)).refusals
    shop.submit(set_mode("safe"), name="bad-key", previewKey="0" * 64)
    await shop.wait(70)
    assert (list(shop.world.api.store.scan(FIX_PROPOSAL)), shop.system.incidents()) == ([], [])
    shop.submit(forbidden)
    assert (await shop.finish()).reason == refusal.reason


async def test_the_rate_limit_applies_to_each_author():
    shop = Shop()

    async def request(**spec):
        return (await preview(shop, set_mode("safe"), incident="none", **spec)).refusals[0].reason

    assert {await request() for _ in range(MAX_PREVIEWS_PER_MINUTE)} == {"IncidentNotFound"}
    assert (await request(), await request(author="ada")) == ("RateLimited", "IncidentNotFound")
    await shop.wait(60)
    assert await request() == "IncidentNotFound"


async def test_a_revert_passes_the_allow_list_in_the_preview_and_in_the_executor():
    shop = await Shop().wait(60)
    spec = copy.deepcopy(shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"])
    spec["template"]["spec"]["containers"][0]["env"].append({"name": "GREETING", "value": "good day"})
    shop.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=spec)
    await shop.wait(600)
    history = Memory(shop.world.cluster(), shop.world.clock.now, "incident-commander")
    change = list_edits(await history.versions(kinds.DEPLOYMENT, "shop", "web"))[0]
    revert = {"target": {"kind": "Deployment", "name": "web"}, "revert": change.id}
    assert (await preview(shop, revert)).refusals == []
    assert (await shop.apply(revert)).verdict is FixVerdict.NO_HARM
