"""approve and reject: only what was shown is decided, under the name of the person who asks."""

from datetime import timedelta

import pytest

from incident_commander import errors
from incident_commander.api import kinds
from incident_commander.api.incident import Approval, Phase
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.policy import Mode, RemediationPolicy, RemediationPolicySpec
from tests.unit.cli.stage import COUNCIL, HOSTILE, PLAN, Stage, incident, words
from tests.unit.core.consensus.council import NOW, UID, Council, plan

AGENTS = "agents.incidentcommander.io"


class TestApprove:
    def test_writes_the_decision_bound_to_the_digest_under_the_users_own_name(self) -> None:
        stage = Stage.of(incident())
        ran = stage.run("approve", "web-crash", "--reason", "looks right", answer="y\n")
        assert ran.code == 0
        body = {
            "metadata": {"uid": UID},
            "spec": {
                "approval": {
                    "planDigest": PLAN.digest,
                    "decision": "Approve",
                    "approver": "jane@example.com",
                    "reason": "looks right",
                }
            },
        }
        assert stage.cluster.patches == [("incidents.incidentcommander.io", "web-crash", body)]
        assert "Recorded: Approve by jane@example.com" in words(ran.out)

    def test_shows_cause_change_risk_and_votes_before_it_asks(self) -> None:
        ran = Stage.of(incident()).run("approve", "web-crash", answer="n\n")
        for part in (
            "CrashAfterRollout, suspected",
            "image 2 → 1",
            "Risk Low",
            "6 of 6 approve",
            "signatures are valid",
        ):
            assert part in words(ran.out)
        assert "Approve this plan for shop/web-crash?" in ran.err

    @pytest.mark.parametrize("answer", ["n\n", "\n", ""])
    def test_without_a_yes_nothing_is_written(self, answer: str) -> None:
        stage = Stage.of(incident())
        ran = stage.run("approve", "web-crash", answer=answer)
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "nothing was written" in words(ran.err)

    @pytest.mark.parametrize(("uid", "said"), [(None, "was deleted"), ("another", "was replaced")])
    def test_a_target_that_is_gone_is_said_before_anybody_is_asked(self, uid: str | None, said: str) -> None:
        stage = Stage.of(incident())
        key = ("deployments.apps", "shop", "web")
        stage.cluster.objects.pop(key)
        if uid is not None:
            stage.cluster.objects[key] = {"metadata": {"name": "web", "namespace": "shop", "uid": uid}}
        ran = stage.run("approve", "web-crash", answer="y\n")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert f"Deployment/shop/web {said}" in words(ran.err)
        assert "Approve this plan" not in ran.err

    def test_that_an_autoscaler_changed_the_replicas_meanwhile_does_not_matter(self) -> None:
        stage = Stage.of(incident())
        stage.cluster.objects[("deployments.apps", "shop", "web")]["metadata"]["generation"] = 99
        assert stage.run("approve", "web-crash", "--yes").code == 0

    def test_what_a_guard_will_refuse_is_said_before_anybody_is_asked(self) -> None:
        stage = Stage.of(incident())
        spec = RemediationPolicySpec(mode=Mode.APPROVE, actions=[])
        policy = RemediationPolicy(metadata=ObjectMeta(name="careful"), spec=spec)
        stage.cluster.put(kinds.REMEDIATION_POLICY, policy.to_json())
        ran = stage.run("approve", "web-crash", answer="y\n")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "would be refused by guard" in words(ran.err)
        assert "Approve this plan" not in ran.err

    def test_a_plan_that_is_out_of_date_is_said_before_anybody_is_asked(self) -> None:
        stage = Stage.of(incident())
        template = stage.cluster.objects[("deployments.apps", "shop", "web")]["spec"]["template"]
        template["spec"]["containers"][0]["image"] = "web:3"
        ran = stage.run("approve", "web-crash", answer="y\n")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "changed since the plan was made" in words(ran.err)
        assert "approve that" in words(ran.err)

    def test_a_target_that_may_not_be_read_is_left_to_the_executor(self) -> None:
        stage = Stage.of(incident())
        stage.cluster.refuse[("get", "deployments.apps")] = errors.Forbidden("no")
        assert stage.run("approve", "web-crash", "--yes").code == 0

    def test_an_approver_needs_no_permission_to_list_dependants(self) -> None:
        stage = Stage.of(incident())
        spec = RemediationPolicySpec(mode=Mode.APPROVE, actions=[step.action for step in PLAN.steps])
        policy = RemediationPolicy(metadata=ObjectMeta(name="careful"), spec=spec)
        stage.cluster.put(kinds.REMEDIATION_POLICY, policy.to_json())
        stage.cluster.refuse[("list", "pods")] = errors.Forbidden("no")
        assert stage.run("approve", "web-crash", "--yes").code == 0

    def test_yes_does_not_ask(self) -> None:
        stage = Stage.of(incident())
        assert stage.run("approve", "web-crash", "--yes").code == 0
        assert len(stage.cluster.patches) == 1

    @pytest.mark.parametrize("digest", [PLAN.digest, PLAN.digest.removeprefix("sha256:")])
    def test_a_pinned_digest_that_fits_is_accepted(self, digest: str) -> None:
        assert Stage.of(incident()).run("approve", "web-crash", "--yes", "--digest", digest).code == 0

    @pytest.mark.parametrize("digest", [plan("web:0").digest, PLAN.digest[:20], ""])
    def test_a_pinned_digest_of_another_plan_is_not(self, digest: str) -> None:
        stage = Stage.of(incident())
        ran = stage.run("approve", "web-crash", "--yes", "--digest", digest)
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert PLAN.digest in words(ran.err)

    def test_a_plan_that_was_changed_after_the_vote_is_refused(self) -> None:
        forged = plan("evil:1").model_copy(update={"digest": PLAN.digest})
        stage = Stage.of(incident(of=forged))
        ran = stage.run("approve", "web-crash", "--yes")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "modified after the vote" in words(ran.err)

    def test_a_plan_that_no_quorum_stands_behind_is_refused(self) -> None:
        for broken in (
            incident(of=plan("web:0")),
            incident(consensus=incident().status.consensus.model_copy(update={"certificate": None})),
        ):
            stage = Stage.of(broken)
            ran = stage.run("approve", "web-crash", "--yes")
            assert (ran.code, stage.cluster.patches) == (1, [])
            assert "incident verify web-crash" in words(ran.err)

    def test_votes_of_agents_that_are_quarantined_by_now_are_no_quorum(self) -> None:
        stage = Stage.of(incident(), agents=Council(6, quarantined=[0, 1, 2]).agents)
        ran = stage.run("approve", "web-crash", "--yes")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "quarantined" in ran.err

    def test_who_may_not_read_the_agents_is_told_that_nothing_was_verified(self) -> None:
        stage = Stage.of(incident())
        stage.cluster.refuse[("list", AGENTS)] = errors.Forbidden("no")
        ran = stage.run("approve", "web-crash", "--yes")
        assert ran.code == 0
        assert "Not verified" in ran.out
        assert "ClusterRole incident-verifier with a ClusterRoleBinding" in words(ran.out)

    @pytest.mark.parametrize("phase", [p for p in Phase if p is not Phase.AWAITING_APPROVAL])
    def test_in_any_other_phase_it_is_refused(self, phase: Phase) -> None:
        stage = Stage.of(incident(phase))
        ran = stage.run("approve", "web-crash", "--yes")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert f"phase {phase}" in words(ran.err)

    def test_once_the_time_is_over_it_is_refused(self) -> None:
        stage = Stage.of(incident())
        stage.now = NOW + timedelta(minutes=15)
        ran = stage.run("approve", "web-crash", "--yes")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "expired at 2026-03-01 12:15:00Z" in words(ran.err)

    def test_what_is_decided_is_not_decided_again(self) -> None:
        base = incident()
        decided = Approval(plan_digest=PLAN.digest, decision="Reject", approver="bob")
        stage = Stage.of(base.model_copy(update={"spec": base.spec.model_copy(update={"approval": decided})}))
        ran = stage.run("approve", "web-crash", "--yes")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "bob already decided: Reject" in words(ran.err)

    def test_a_refusal_by_admission_is_told(self) -> None:
        stage = Stage.of(incident())
        stage.cluster.refuse[("patch", "incidents.incidentcommander.io")] = errors.Forbidden(
            "approver must be the user who asks"
        )
        ran = stage.run("approve", "web-crash", "--yes")
        assert ran.code == 4
        assert "cannot approve Incident shop/web-crash" in words(ran.err)
        assert "approver must be the user" in words(ran.err)


class TestReject:
    def test_writes_the_rejection(self) -> None:
        stage = Stage.of(incident())
        assert stage.run("reject", "web-crash", "-y").code == 0
        assert stage.cluster.patches[0][2]["spec"]["approval"]["decision"] == "Reject"

    def test_needs_no_certificate(self) -> None:
        stage = Stage.of(incident(), agents=COUNCIL.agents[:3])
        assert stage.run("reject", "web-crash", "-y").code == 0


def test_a_hostile_user_name_stays_text() -> None:
    stage = Stage.of(incident())
    stage.cluster.user = HOSTILE
    out = stage.run("approve", "web-crash", "--yes").out
    assert not {"\x1b", "\x9b", "\x07", "\r", "\u202e"} & set(out)


@pytest.mark.parametrize(("phase", "said"), [(Phase.VOTING, "in phase Voting"), (Phase.CLOSED, "in phase Closed")])
def test_where_nothing_is_to_be_decided_it_says_what_show_would_tell(phase: Phase, said: str) -> None:
    ran = Stage.of(incident(phase)).run("approve", "web-crash")
    assert ran.code == 1
    assert said in words(ran.err)
