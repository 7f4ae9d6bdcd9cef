"""When a record supports Auto, the policy that it suggests, and who may see or rate what."""

import json
import random
from datetime import timedelta
from pathlib import Path

import pytest
import yaml

from incident_commander._facts.rules.validation import compile_files
from incident_commander._fixes.planning.policy import select_policy
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import Records
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.scorecard.score import Score, ScoredFix
from incident_commander._reporting.views.policy_change import suggest_policy_change
from incident_commander._reporting.views.scorecard import build_scorecard
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.statement import Severity
from incident_commander.errors import Forbidden
from incident_rehearsal._simulator.system import build_policy
from tests.unit.cli.stage import Stage, incident
from tests.unit.core.consensus.council import NOW, UID
from tests.unit.processes.console.rest.harness import PATH, Identity, connect, fetch, read_problem, store

ROLLBACK = ActionName.ROLLBACK_ROLLOUT


def build_records(counts: dict[str, int], days: int = 10, namespace: str = "shop") -> list[Record]:
    results = [result for result, number in counts.items() for _ in range(number)]
    return [
        Record(
            uid=f"{namespace}-{index}",
            namespace=namespace,
            name=f"web-{index}",
            began=NOW - timedelta(days=index % days),
            ended=NOW,
            outcome="Recommended",
            score=Score(fixes=[ScoredFix(actions=(ROLLBACK,), result=result)]),
        )
        for index, result in enumerate(results)
    ]


def build_rejected() -> Incident:
    times = {"started_at": NOW, "finished_at": NOW, "impact": Impact(since=NOW, until=NOW)}
    return incident(Phase.CLOSED, outcome=Outcome.REJECTED, cause="BadCommand", **times)


@pytest.mark.parametrize(
    ("records", "readiness"),
    [
        (build_records({"SameChange": 15}), "InsufficientData"),
        (build_records({"SameChange": 8, "Verified": 8}), "Supported"),
        (build_records({"SameChange": 23, "Rejected": 1}), "InsufficientData"),
        (build_records({"SameChange": 24, "Rejected": 1}), "Supported"),
        (build_records({"SameChange": 50}, days=6), "InsufficientData"),
        (build_records({"SameChange": 16, "Unknown": 6}), "InsufficientData"),
        (build_records({"Unknown": 30}), "InsufficientData"),
        (build_records({"Verified": 99, "FailedVerification": 1}), "NotSupported"),
        (build_records({"SameChange": 20, "RecoveredUnaided": 20}), "NotSupported"),
    ],
)
def test_only_a_large_clean_and_complete_record_gets_a_policy(records: list[Record], readiness: str) -> None:
    [score] = build_scorecard(ScorecardData(90, records, [])).namespaces
    [row] = score.actions
    assert (row.readiness, score.policy_change is not None) == (readiness, readiness == "Supported")
    assert len(score.disagreements) == row.judged - row.agreed
    assert build_scorecard(ScorecardData(90, records, [], is_complete=False)).namespaces[0].policy_change is None


def select(policies: list[RemediationPolicy], namespace: str = "shop") -> RemediationPolicy:
    policy = select_policy(policies, namespace=namespace, labels={}, severity=Severity.INFO, target_kind="Deployment")
    return policy or RemediationPolicy()


def test_a_suggested_policy_enables_the_action_and_loosens_nothing_else() -> None:
    rng = random.Random(0)
    for _ in range(150):
        policies = [
            build_policy(
                rng.choice(list(Mode)),
                name=name,
                prevention=rng.choice(list(Mode)),
                actions=rng.sample(list(ActionName)[:4], 2),
                match={"namespaces": rng.choice([[], ["shop"], ["s*"], ["shop", "sales"], ["sales"]])},
                limits={"maxPerHour": rng.randint(1, 9)},
                freeze_windows=[{"name": "night", "schedule": f"0 {len(name)} * * *", "durationMinutes": 60}],
            )
            for name in rng.sample(["a", "bb", "shop-auto"], rng.randint(0, 3))
        ]
        change = suggest_policy_change("shop", {ROLLBACK}, policies)
        suggested = list(map(RemediationPolicy.model_validate, yaml.safe_load_all(change.manifest)))
        applied = list({policy.metadata.name: policy for policy in policies + suggested}.values())
        assert select(applied, "sales") == select(policies, "sales")
        narrowed = [p for p in applied if f"Policy {p.metadata.name} is stricter" not in str(change.notes)]
        before, after = select(policies).spec, select(narrowed).spec
        assert after.mode is Mode.AUTO
        assert set(after.actions) == {ROLLBACK, *(before.actions if before.mode is Mode.AUTO else ())}
        assert after.prevention is min(before.prevention, before.mode, key=list(Mode).index)
        assert after.limits == before.limits
        assert {w.schedule for w in after.freeze_windows} == {w.schedule for w in before.freeze_windows}
        assert all(len({w.name for w in p.spec.freeze_windows}) == len(p.spec.freeze_windows) for p in suggested)


async def test_the_api_shows_and_rates_only_what_the_caller_may() -> None:
    user = Identity(store(build_rejected()), namespaces=("shop",))
    for namespace in ("shop", "bank"):
        await Records(user.cluster, OPERATOR_NAMESPACE).add(*build_records({"Rejected": 1}, namespace=namespace))
    client = connect(user)
    assert [score["namespace"] for score in (await fetch(client, "/api/v1/scorecard"))["namespaces"]] == ["shop"]
    assert read_problem(await client.get("/api/v1/scorecard?namespace=bank")) == (403, "Forbidden")

    url, body = f"{PATH}/feedback", {"uid": UID, "diagnosed": "BadCommand", "verdict": "Right"}
    assert read_problem(await client.post(url, json=body | {"diagnosed": "MemoryLeak"})) == (409, "StaleRequest")
    assert (await client.post(url, json=body)).json()["feedback"]["by"] == "ann"
    user.verbs = ("get",)
    assert read_problem(await client.post(url, json=body)) == (403, "Forbidden")


def test_a_namespace_user_rates_a_diagnosis_and_scores_the_retained_incidents(tmp_path: Path) -> None:
    stage, rule = Stage.of(build_rejected()), tmp_path / "rule.yaml"
    stage.cluster.refuse["get", "configmaps"] = Forbidden("forbidden")
    command = ("feedback", "web-crash", "wrong", "--cause", "stale password=hunter2secret", "--rule", str(rule))
    assert "bundle web-crash" in stage.run(*command).out
    assert compile_files(rule)[1] == []
    assert "hunter2" not in str(stage.cluster.patches)
    assert stage.run(*command).code == 2, "an edited draft must not be overwritten"

    scorecard = json.loads(stage.run("scorecard", "-n", "shop", "-o", "json").out)
    assert "records-reader" in scorecard["gaps"][0]
    assert scorecard["namespaces"][0]["diagnosesWrong"] == 1
    assert "1 rejected" in stage.run("scorecard").out


def test_stored_switches_open_but_only_those_that_exist_are_advised() -> None:
    existing = [
        ("Chart", "actions.DrainNode=true"),
        ("Chart", "executor.revertObjects=true"),
        ("Label", "incidentcommander.io/managed=true"),
        ("Policy", "spec.actions: [..., RollbackRollout]"),
        ("Policy", "spec.detection: Watch"),
        ("Policy", "spec.prevention: Approve"),
    ]
    removed = [
        ("Chart", "detector.enabled=true"),
        ("Chart", "detector.changeAnalysis=true"),
        ("Chart", "fixProposals.enabled=true"),
        ("Policy", "spec.safeFixes.enabled: true"),
        ("Policy", "spec.revertHarmfulEdits: true"),
        ("Policy", "spec.releaseAnalysis: Enabled"),
        ("Policy", "spec.limits.deleteEmptyDirData: true"),
    ]
    stored = [{"place": place, "setting": setting, "effect": "Delayed"} for place, setting in existing + removed]
    (record,) = build_records({"Verified": 1})
    record = Record.model_validate(record.to_json() | {"score": {"switches": stored}})
    assert record.score.to_json()["switches"] == stored
    [score] = build_scorecard(ScorecardData(90, [record], [])).namespaces
    assert [(switch.place, switch.setting) for switch in score.switches] == existing
