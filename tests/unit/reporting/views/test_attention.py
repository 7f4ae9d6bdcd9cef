"""Closures, late claims, links, and what a user without access sees."""

from datetime import timedelta

import pytest

from incident_commander._processes.executor.claims import Claims
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.summary import build_summary
from incident_commander.api.feedback import Feedback
from incident_commander.api.incident import Alert, Claim, Execution, Outcome, Phase, TimelineEntry
from incident_commander.api.notes import Closure
from tests.unit.cli.stage import Stage, applied, words
from tests.unit.cli.test_claiming import decided
from tests.unit.core.consensus.council import NOW
from tests.unit.processes.console.rest.harness import Identity, connect, fetch, store

MINUTE = timedelta(minutes=1)


@pytest.mark.parametrize(("serial", "fired", "expected"), [(5, -1, False), (6, -1, True), (5, 1, True)])
def test_a_closure_covers_neither_a_later_outcome_nor_a_later_alert(serial, fired, expected):
    end = TimelineEntry(at=NOW, actor="coordinator", reason="Escalated", serial=serial, outcome=Outcome.ESCALATED)
    alert = Alert(fingerprint="a", status="firing", starts_at=NOW + fired * MINUTE)
    closure = Closure(by="ann", at=NOW, serial=5)
    incident = decided(Phase.ESCALATED, status={"timeline": [end]}, alerts=[alert], closure=closure)
    assert build_summary(incident).needs_attention is expected


@pytest.mark.parametrize(("claimed", "blocks"), [(1, True), (-1, False)])
def test_a_claim_after_a_rejection_blocks_other_incidents(claimed, blocks):
    status, claims = {"outcome": Outcome.REJECTED, "finished_at": NOW}, Claims()
    claims.saw(None, decided(Phase.CLOSED, status=status, claim=Claim(by="ann", at=NOW + claimed * MINUTE)).to_json())
    assert bool(claims.list_active(NOW + 2 * MINUTE)) is blocks


@pytest.mark.parametrize(
    ("url", "is_link"),
    [
        ("https://wiki.example/runbooks/web?a=1#crash", True),
        ("javascript:void(0)", False),
        ("/graph?g0.expr=up", False),
        ("https://wiki.example@other.example/", False),
        ("https://wiki.example/?token=0123456789abcdefXYZ", False),
    ],
)
def test_only_plain_web_urls_become_links(url, is_link):
    alert = Alert(fingerprint="a", status="firing", starts_at=NOW, generator_url=url, annotations={"runbook_url": url})
    assert [link.url for link in build_detail(decided(alerts=[alert])).links] == [url] * 2 * is_link


@pytest.mark.parametrize(("namespaces", "expected"), [((), ("none", "plain")), ((None,), ("cluster", "good"))])
async def test_an_empty_list_is_an_all_clear_only_with_full_access(namespaces, expected):
    health = await fetch(connect(Identity(store(decided()), namespaces=namespaces)), "/api/v1/health")
    assert (health["scope"], health["tone"]) == expected


@pytest.mark.parametrize(("rated", "warns"), [("CrashLoop", True), ("MemoryLeak", False)])
def test_an_approver_is_warned_if_this_diagnosis_was_rated_wrong(rated, warns):
    feedback = Feedback(by="ann", at=NOW, verdict="Wrong", diagnosed=rated)
    stage = Stage.of(decided(status={"cause": "CrashLoop"}, feedback=feedback))
    shown = words(stage.run("approve", "web-crash", answer="n\n").out)
    assert ("ann marked this diagnosis as wrong" in shown) is warns


@pytest.mark.parametrize(
    ("action", "outcome", "remains"),
    [("AbortRollout", "Applied", True), ("AbortRollout", "Failed", False), ("CordonNode", "Applied", False)],
)
def test_an_aborted_rollout_needs_attention_although_it_has_no_undo(action, outcome, remains):
    execution = applied().to_json()
    execution["attempts"][0]["steps"][0] |= {"action": action, "outcome": outcome, "undoPossible": False}
    status = {"outcome": Outcome.REMEDIATED, "execution": Execution.model_validate(execution)}
    summary = build_summary(decided(Phase.RESOLVED, status=status))
    assert summary.needs_attention is remains
    assert ("stays Degraded" in summary.headline) is remains
