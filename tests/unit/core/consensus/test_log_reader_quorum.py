"""Certificates need the approval of log readers."""

from datetime import timedelta

import pytest

from incident_commander._core.consensus.certificate import issue
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.consensus.log_readers import mark_unconfirmed
from incident_commander._core.consensus.membership import list_members
from incident_commander._core.consensus.tally import require_log_readers, tally
from tests.unit.core.consensus.answers import build_answer
from tests.unit.core.consensus.council import NOW, UID
from tests.unit.core.consensus.test_certificate import COUNCIL, PLAN, refusal, verify

DIAGNOSIS, RESOLUTION, VERIFICATION = 1, 3, 5
OTHERS = {0: False, 2: False, 4: False}
MEMBERS = list_members(COUNCIL.agents, NOW)


def approve(plan, claims, **changes):
    return [COUNCIL.accept(COUNCIL.vote(n, plan, read_logs=claim, **changes), plan) for n, claim in claims.items()]


@pytest.mark.parametrize("now", [NOW, None], ids=["executor", "offline"])
@pytest.mark.parametrize(
    ("claims", "automatic", "with_approval"),
    [
        ({RESOLUTION: True, VERIFICATION: True}, True, True),
        ({DIAGNOSIS: True}, False, False),
        pytest.param({DIAGNOSIS: True, 0: True}, False, False, id="claim by another role"),
        pytest.param({DIAGNOSIS: None}, False, True, id="one vote poses as an old version"),
        ({DIAGNOSIS: True, RESOLUTION: False, VERIFICATION: False}, True, True),
        ({RESOLUTION: False, VERIFICATION: False}, False, True),
        ({RESOLUTION: True, VERIFICATION: False}, False, True),
        pytest.param(dict.fromkeys((*OTHERS, RESOLUTION)), True, True, id="old certificate"),
    ],
)
def test_certificate_validity(claims, automatic, with_approval, now):
    plans = PLAN, with_digest(PLAN.model_copy(update=build_answer()))  # Earlier releases signed no answer.
    for plan, is_valid in [*((p, automatic) for p in plans), *((mark_unconfirmed(p), with_approval) for p in plans)]:
        votes = approve(plan, OTHERS | claims)
        result = require_log_readers(tally(votes, MEMBERS, 4), plan, votes, MEMBERS)
        assert result.decision == ("Certified" if is_valid else "Open")
        certificate = issue(UID, plan, 1, MEMBERS, 4, votes, NOW, required_roles=())
        if is_valid:
            verify(certificate, of=plan, now=now)
        else:
            assert refusal(certificate, of=plan, now=now) == "LogReadersMissing"


def test_a_short_lived_vote_is_retained_if_its_reader_is_needed():
    votes = approve(PLAN, OTHERS | {DIAGNOSIS: True})
    votes += approve(PLAN, {RESOLUTION: True}, expires_at=NOW + timedelta(minutes=2))
    verify(issue(UID, PLAN, 1, MEMBERS, 4, votes, NOW, required_roles=()))
