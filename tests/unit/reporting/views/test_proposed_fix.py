"""An approver sees a proposed fix's author, claim and whole diff, or is not offered the approval."""

import json

import pytest

from incident_commander._adapters.destinations import slack_app, slack_webhook, teams, webhook
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._fixes.actions.withheld import build_digest_reference, refer_to_shared_lines
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api.incident import Outcome, Phase, TimelineEntry
from incident_commander.api.meta import Condition
from incident_commander.api.plan import ActionName, FieldValue, FixProposalRef, Operation
from incident_commander.errors import Forbidden
from tests.unit.cli.stage import HOSTILE, NOW, PLAN, Stage, applied, incident, words
from tests.unit.processes.console.rest.harness import Identity, connect, fetch

RENDERERS = [
    slack_webhook.build_body,
    lambda notice: slack_app._build_message(notice, True),
    teams._build_card,
    webhook.json_body,
]


def propose(data, reason="the pool is too small"):
    """Return an Incident that awaits approval of changes to ConfigMap keys, given as (before, after)."""
    step = {
        "action": ActionName.PATCH_OBJECT,
        "parameters": {},
        "operations": [Operation(op="add", path=f"/data/{k}", value=json.dumps(new)) for k, (_, new) in data.items()],
        "pre_image": [FieldValue(path=f"/data/{k}", value=json.dumps(old)) for k, (old, _) in data.items()],
    }
    fix = FixProposalRef(name="fix-1", uid="u", author="alice", reason=reason)
    steps = [PLAN.steps[0].model_copy(update=step)]
    plan = PLAN.model_copy(update={"runbook": "fix-proposal", "fix_proposal": fix, "steps": steps})
    plan = plan.model_copy(update={"digest": plan_digest(plan)})
    approval = incident().status.approval.model_copy(update={"plan_digest": plan.digest})
    entry = TimelineEntry(at=NOW, actor="c", reason="ApprovalRequired", phase=Phase.AWAITING_APPROVAL, serial=1)
    return incident(of=plan, hypotheses=[], cause="Unknown", timeline=[entry], approval=approval)


def send(render, proposed):
    return json.dumps(render(build_notice(proposed, 1, "ApprovalRequired", NOW)), ensure_ascii=False)


@pytest.mark.parametrize("command", [["show"], ["show", "-o", "wide"], ["approve"]])
def test_the_terminal_shows_every_change(command):
    data = {"a.conf": ("x=1", "\n".join(f"key{n}=2" for n in range(60))), "RUN": ("old-private", "§" * 3000)}
    stage = Stage.of(propose(data, HOSTILE))
    stage.cluster.objects["deployments.apps", "shop", "web"]["data"] = {key: old for key, (old, _) in data.items()}
    out = stage.run(*command, "web-crash", answer="n\n").out
    assert all(part in words(out) for part in ("Proposed by alice", "has not checked", "[bold red]", "key59=2"))
    assert out.count("§") == 3000
    assert [part for part in ("\x1b", "\u202e", "fix-proposal", "not identified") if part in out] == []
    assert "old-private" in out


@pytest.mark.parametrize("may_get", [True, False])
async def test_the_console_shows_both_sides_of_a_rollback_to_a_reader_of_the_object(may_get):
    proposed = propose({"RUN": ("old-private", "new-private"), "PASSWORD": ("hunter2secret", "hunter3secret")})
    steps = proposed.status.plan.steps
    steps[0] = steps[0].model_copy(update={"action": ActionName.ROLLBACK_ROLLOUT})
    cluster = Stage.of(proposed).cluster
    get = cluster.get

    async def get_as_user(kind, *address, **options):
        if kind.kind == "Deployment" and not may_get:
            raise Forbidden("no access")
        return await get(kind, *address, **options)

    cluster.get = get_as_user
    async with connect(Identity(cluster)) as http:
        text = str(await fetch(http, "/api/v1/incidents/shop/web-crash"))
    assert [part in text for part in ("old-private", "new-private", "hunter")] == [may_get, may_get, False]


def test_a_harmless_change_is_not_called_a_recovery():
    ending = Condition(type="Resolved", status="True", reason="NoHarm", message="", last_transition_time=NOW)
    summary = build_detail(
        incident(Phase.RESOLVED, outcome=Outcome.NO_HARM, execution=applied(), conditions=[ending])
    ).summary
    assert summary.headline.endswith("; the change did no harm.")


@pytest.mark.parametrize("store", [lambda text, *_: text, refer_to_shared_lines])
def test_only_the_changed_lines_of_a_file_are_shown(store):
    old, new = "a: private\nb: 1\npool: 5\nc: 1", "a: private\nb: 1\npool: \u202e05\nc: 1"
    plan = build_detail(propose({"app.yaml": (store(old, new, "s"), store(new, old, "s"))})).plan
    lines = [line.mark + line.text for hunk in plan.steps[0].diff for line in hunk]
    assert lines == ['data["app.yaml"] line 3', '-"pool: 5"', '+"pool: \\u202e05"']
    assert "redacted" not in plan.fix_proposal.warning


@pytest.mark.parametrize("action", [ActionName.PATCH_OBJECT, ActionName.RESTART_ROLLOUT, ActionName.ROLLBACK_ROLLOUT])
def test_the_approver_of_new_settings_learns_what_verification_can_miss(action):
    proposed = propose({"POOL": ("5", "50")})
    steps = proposed.status.plan.steps
    steps[0] = steps[0].model_copy(update={"action": action})
    for text in (build_detail(proposed).plan.fix_proposal.warning, *(send(render, proposed) for render in RENDERERS)):
        assert ("no request metrics" in text) == (action is ActionName.PATCH_OBJECT), text


@pytest.mark.parametrize("value", ["postgres://app:hunter2secret@db/app", build_digest_reference("hunter2secret", "s")])
def test_a_hidden_new_value_is_pointed_out(value):
    detail = build_detail(propose({"DB": ("1", value)}))
    assert "kubectl get fixproposal fix-1 -n shop" in detail.plan.fix_proposal.warning
    assert "hunter2secret" not in detail.model_dump_json()


@pytest.mark.parametrize("render", RENDERERS)
def test_a_message_has_the_whole_diff_and_an_inert_claim(render):
    active = ["<!channel>", "@here", "*safe*", "https://", "evil.example", "[ok](", ":tada:", "\u202e"]
    text = send(render, propose({f"POOL{n}": ("5", "50") for n in range(8)}, " ".join(active) + "&" * 900))
    assert all(f'POOL{n}: \\"5\\" → \\"50\\"' in text for n in range(8))
    assert all(part in text for part in ("proposed by alice", "approve", "evil[.]example"))
    assert [part for part in active if part in text] == []


@pytest.mark.parametrize("render", RENDERERS)
@pytest.mark.parametrize("data", [{f"POOL{n}": ("5", "50") for n in range(9)}, {"POOL": ("5", "run this")}])
def test_a_message_without_the_diff_offers_no_approval(render, data):
    text = send(render, propose(data))
    assert "Review it in the console" in text
    assert [part for part in ("Approve", "incident approve", "POOL") if part in text] == []
