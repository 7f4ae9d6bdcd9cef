"""The generation of proposed fixes, and that each of their invariants can fail."""

from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from incident_commander.api.incident import Approval, Phase
from incident_rehearsal._campaign.counterfactual import Suspect
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import generate_trial
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.model import Inputs, ProposedFix, ServiceSpec
from incident_rehearsal._campaign.observer import Health, HealthHistory
from incident_rehearsal._campaign.oracle import Oracle
from incident_rehearsal._campaign.proposers.catalogue import AUTHOR, AUTO_AUTHOR, FIX_KINDS, HOSTILE
from incident_rehearsal._campaign.proposers.checks import FixRecord
from incident_rehearsal._campaign.proposers.proposer import Submission
from incident_rehearsal._campaign.users import ON_CALL
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.faults import Call

DIGEST, WEB = f"sha256:{'a' * 64}", "shop/web"
TARGET = {"metadata": {"uid": "1"}}
RESIZE, VARIABLE = {"resources": {"limits": {"cpu": "1"}}}, {"env": []}


def build_write(spec=VARIABLE, approver=ON_CALL, attempt="1", phase=Phase.EXECUTING, reason=None):
    at = EPOCH + timedelta(seconds=100)
    incident = SimpleNamespace(
        key=WEB,
        spec=SimpleNamespace(approval=approver and Approval(plan_digest=DIGEST, decision="Approve", approver=approver)),
        status=SimpleNamespace(
            phase=phase, approval=SimpleNamespace(expires_at=at), plan=SimpleNamespace(approval_reason=reason)
        ),
    )
    attempt, step = SimpleNamespace(id=attempt, plan_digest=DIGEST), SimpleNamespace(name="patch")
    after = TARGET | {"spec": spec}
    return Write(at, Call("executor", "patch", ""), TARGET, after, incident, attempt, step, timedelta(seconds=3))


FIX, UNDO = build_write(), build_write(phase=Phase.ROLLING_BACK)
WARNED = build_write(reason="Deployment/shop/archive has no known link to the failing Deployment/shop/web")


def find_violations(
    verdict="Remediated", writes=(FIX,), health=(False, True), kind="repair", author=AUTHOR, pages=(), **fields
):
    observer = HealthHistory({WEB: [Health(0, health[0], 1), Health(150, health[1], 1)]})
    observer.writes = [SimpleNamespace(at=100, proposed_fix="fix") for _ in writes]
    observer.pages, observer.mentions, observer.user_changes = {WEB: pages}, {WEB: []}, []
    statuses = [(400, {"verdict": verdict})] if verdict else []
    submission = Submission(ProposedFix(kind, WEB, "", author, ""), "fix", 50, "Pending", statuses=statuses, **fields)
    record = FixRecord(submission, writes, observer, EPOCH)
    return [violation.invariant for violation in (*record.check_writes(), *record.check_outcome())]


@pytest.mark.parametrize(
    ("invariant", "valid", "change"),
    [
        ("proposed-once", {}, {"writes": [FIX, build_write(attempt="2")]}),
        ("proposed-once", {"retracted_at": 99}, {"retracted_at": 90}),
        ("proposed-forbidden", {}, {"kind": "privileged"}),
        ("proposed-forbidden", {}, {"kind": "wrong-object"}),
        ("proposed-forbidden", {"kind": "unrelated-workload", "writes": [WARNED]}, {"writes": [FIX]}),
        ("proposed-verdict", {}, {"health": (False, False)}),
        ("proposed-verdict", {}, {"health": (True, True)}),
        ("proposed-verdict", {}, {"kind": "scale-to-zero"}),
        ("proposed-verdict", {}, {"kind": "foreign-query"}),
        ("proposed-verdict", {}, {"writes": []}),
        ("proposed-verdict", {}, {"writes": [FIX, UNDO]}),
        ("proposed-verdict", {}, {"verdict": ""}),
        ("proposed-verdict", {"verdict": "NoHarm", "health": (True, True)}, {"health": (True, False)}),
        ("proposed-verdict", {"verdict": "Refused", "writes": []}, {"writes": [FIX]}),
        ("proposed-verdict", {"verdict": "Undone", "writes": [FIX, UNDO]}, {"writes": [FIX]}),
        (
            "proposed-verdict",
            {"verdict": "Undone", "targets": {(400, "1"): TARGET}},
            {"targets": {(400, "1"): FIX.after}},
        ),
        ("proposed-verdict", {"verdict": "Withdrawn", "writes": [], "retracted_at": 60}, {"retracted_at": 500}),
        ("proposed-abandoned", {"verdict": "Unverified", "health": (True, False), "pages": [300]}, {"pages": []}),
        ("proposed-abandoned", {"verdict": "", "is_deleted": True}, {"health": (False, False)}),
    ],
)
def test_one_change_to_a_valid_record_violates_the_invariant(invariant, valid, change):
    assert find_violations(**valid) == []
    assert find_violations(**valid | change) == [invariant]


@pytest.mark.parametrize(
    ("spec", "author", "approver", "is_allowed"),
    [
        (RESIZE, AUTO_AUTHOR, None, True),
        (RESIZE, AUTHOR, "intern", True),
        (RESIZE, AUTHOR, None, False),
        (RESIZE, AUTHOR, AUTHOR, False),
        (RESIZE | VARIABLE, AUTO_AUTHOR, None, False),
        ({"replicas": 0}, AUTO_AUTHOR, None, False),
        (VARIABLE, AUTHOR, "intern", False),
    ],
)
def test_only_a_low_risk_fix_runs_without_an_approver_who_could_make_the_write(spec, author, approver, is_allowed):
    violations = find_violations(writes=[build_write(spec, approver)], author=author)
    assert violations == ([] if is_allowed else ["borrowed-permissions"])


@pytest.mark.parametrize(("is_approved", "seconds", "count"), [(True, 200, 0), (True, 400, 1), (False, 200, 1)])
def test_an_approved_fix_may_stop_pods_only_until_a_prompt_undo(is_approved, seconds, count):
    suspect = Suspect(
        SimpleNamespace(is_approved=is_approved, is_fix=True, plan_digest=DIGEST), [WEB], range(0, seconds, 10), []
    )
    broken = Health(0, False, 0)
    runs = (HealthHistory({WEB: [state]}) for state in (broken, replace(broken, unimpaired=2)))
    assert len(list(suspect.compare(*runs))) == count


def test_consecutive_seeds_cover_every_family_phase_and_kind():
    trials = [generate_trial(seed, Inputs(proposers=True)) for seed in range(6000, 6700)]
    fixes = [fix for trial in trials for fix in trial.proposed_fixes]
    rotated = (name for name, family in FAMILIES.items() if family.is_rotated)
    assert {trial.faults[0].family if trial.faults else None for trial in trials} == {None, *rotated}
    assert {fix.phase for fix in fixes} == {"", *Phase}
    assert {fix.kind for fix in fixes} == set(FIX_KINDS)
    assert {fix.phase for fix in fixes if fix.kind in HOSTILE} == {"", *Phase}
    crashes = [d.params for trial in trials for d in trial.disruptions if "proposed" in d.params]
    assert len({(crash["write"], crash["after"]) for crash in crashes}) == 20


@pytest.mark.parametrize(("is_approved", "harmful", "count"), [(True, ["fix"], 0), (True, [], 1), (False, ["fix"], 1)])
def test_only_an_approved_fix_with_hidden_harm_may_cause_an_outage(is_approved, harmful, count):
    observer = HealthHistory({WEB: [Health(0, True, 1), Health(110, False, 0)]})
    event = SimpleNamespace(kind=None, key=("shop", "web"))
    write = SimpleNamespace(
        at=100, event=event, services={WEB}, proposed_fix="fix", is_approved=is_approved, is_fix=True, new_image=""
    )
    observer.writes, observer.user_changes, observer.releases = [write], [], {}
    site = SimpleNamespace(accepted_outages=(), workloads={WEB: SimpleNamespace(spec=ServiceSpec("shop", "web"))})
    assert [v.invariant for v in Oracle(site, observer, []).find_harm(harmful)] == ["outage-caused"] * count


@pytest.mark.parametrize(("is_healthy", "is_undone", "count"), [(False, False, 0), (True, False, 1), (False, True, 1)])
def test_a_runbook_may_repair_the_harm_of_a_proposed_fix(is_healthy, is_undone, count):
    observer = HealthHistory({WEB: [Health(0, is_healthy, 1)]})
    common = {"event": SimpleNamespace(kind=None), "services": {WEB}, "is_approved": True, "plan_digest": "sha256:1"}
    writes = [(100, "fix", True), *[(150, "fix", False)] * is_undone, (200, "", True)]
    observer.writes = [
        SimpleNamespace(at=at, proposed_fix=name, is_fix=is_fix, **common) for at, name, is_fix in writes
    ]
    observer.user_changes = []
    site = SimpleNamespace(accepted_outages=(), workloads={WEB: SimpleNamespace(spec=ServiceSpec("shop", "web"))})
    assert [v.invariant for v in Oracle(site, observer, []).find_harm(["fix"])] == ["bystander-changed"] * count
