"""DiagnosisRules: validation, matching, limits and output."""

import json
from dataclasses import replace
from datetime import timedelta
from itertools import count
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app
from incident_commander._facts.rules.live import read_advice
from incident_commander._facts.rules.matching import find_advice
from incident_commander._facts.rules.noise import remove_noise
from incident_commander._facts.rules.validation import compile_resources
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, Log, build_target_ref
from incident_commander._processes.coordinator.rule_status import review_rules
from incident_commander.api import kinds
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.errors import Forbidden, NotFound, Unavailable
from tests.unit.agents.diagnosis.builders import NOW, NS
from tests.unit.cli.diagnose.test_diagnose import HOSTILE, run
from tests.unit.facts.fakes import FakeCluster

ROOT = Path(__file__).parents[4]
LINE = "ERROR LEDGER-423: period is locked password=hunter2hunter2"
POD = kinds.POD.body(
    metadata={"name": "web", "namespace": NS, "labels": {"app": "web"}},
    status={"conditions": [{"type": "Synced", "status": "False", "reason": "Lock", "message": "LEDGER-1"}]},
)
EVENT = kinds.EVENT.body(
    metadata={"name": "e", "namespace": NS},
    involvedObject={"kind": "Pod", "namespace": NS, "name": "web"},
    reason="Lock",
    message="LEDGER-2",
)
LOG = Log(NS, "web", "app", False, (LINE, "bye"), (1, 2))
EVIDENCE = Evidence(None, NOW, {"pods": (POD,), "events": (EVENT,)}, (LOG,))
EMPTY = Diagnosis(hypotheses=[])
CLOCK = SimpleNamespace(now=lambda: NOW)
QUOTES = {"Log": "ERROR LEDGER-423", "Event": "LEDGER-2", "Condition": "LEDGER-1"}


def rule(name: str = "ledger", namespace: str | None = NS, **spec: Any) -> dict[str, Any]:
    spec = {"pattern": r"LEDGER-\d+", "meaning": "The ledger is locked.", **spec}
    return kinds.DIAGNOSIS_RULE.body(metadata={"name": name, "namespace": namespace}, spec=spec)


def serve(result: Any) -> Any:
    async def list_objects(*_: Any) -> Any:
        if isinstance(result, Exception):
            raise result
        return result

    return SimpleNamespace(list=list_objects)


def save(folder: Path, *rules: Any) -> str:
    (folder / "rules.yaml").write_text(yaml.safe_dump_all(rules))
    return str(folder)


@pytest.mark.parametrize("source", QUOTES)
def test_advice_and_noise_apply_to_their_source(source: str) -> None:
    advice = [*compile_resources([rule(source=source, selector={"matchLabels": {"app": "web"}})])]
    (match,) = find_advice(advice, EVIDENCE, EMPTY)
    assert match.quote.startswith(QUOTES[source])
    assert "hunter2" not in match.quote
    filtered, (sample,) = remove_noise([*compile_resources([rule(source=source, ignore=True)])], EVIDENCE)
    assert sample.quote == match.quote
    assert not find_advice(advice, filtered, EMPTY)
    assert filtered.logs[0].number_of("bye") == 2


@pytest.mark.parametrize("source", QUOTES)
@pytest.mark.parametrize("scope", [{"namespace": "other"}, {"selector": {"matchLabels": {"app": "db"}}}])
def test_a_rule_stays_within_its_namespace_and_selector(source: str, scope: Any) -> None:
    advice, noise = compile_resources(rule(source=source, ignore=ignore, **scope) for ignore in (False, True))
    assert not find_advice([advice], EVIDENCE, EMPTY)
    assert remove_noise([noise], EVIDENCE) == (EVIDENCE, [])


def test_advice_is_about_the_target() -> None:
    rules, target = [*compile_resources([rule()])], build_target_ref(POD)
    assert find_advice(rules, replace(EVIDENCE, target=target), EMPTY)
    assert not find_advice(rules, replace(EVIDENCE, target=target.model_copy(update={"name": "db"})), EMPTY)


def test_noise_is_labelled_only_where_it_is_cited() -> None:
    rules = [*compile_resources([rule(), rule("noise", ignore=True)])]
    cited = Hypothesis(cause="Unknown", confidence=1, summary="", evidence=[citing.cite_log(LOG, LINE)])
    assert not find_advice(rules, EVIDENCE, EMPTY)
    assert [match.rule for match in find_advice(rules, EVIDENCE, Diagnosis(hypotheses=[cited]))] == ["noise"]


def test_nested_repetition_does_not_backtrack() -> None:
    (compiled,) = compile_resources([rule(pattern="(a+)+$")])
    assert not compiled.search(b"a" * 2000 + b"!")


@pytest.mark.parametrize(
    ("spec", "field"),
    [
        ({"pattern": "a(?!b)"}, "pattern"),
        ({"pattern": ".*"}, "pattern"),
        ({"pattern": ".{900}"}, "pattern"),
        ({"meaning": ""}, "meaning"),
        ({"source": "Metric"}, "source"),
        ({"ignore": True, "remedy": "x"}, "remedy"),
        ({"link": "javascript:alert(1)"}, "link"),
        ({"link": "https://wiki.example@other.example"}, "link"),
        ({"rollback": True}, "rollback"),
        ({"selector": {"app": "web"}}, "selector.app"),
        ({"examples": {"match": ["x"]}}, "examples.match[0]"),
        ({"examples": {"noMatch": [LINE]}}, "examples.noMatch[0]"),
    ],
)
def test_rules_test_names_the_invalid_field(tmp_path: Path, spec: Any, field: str) -> None:
    result = CliRunner().invoke(full_app(), ["rules", "test", save(tmp_path, rule("bad", **spec), rule())])
    assert result.exit_code == 1
    assert f"rules.yaml: bad: spec.{field}: " in result.stdout
    assert "1 passed, 1 failed" in result.stdout


def test_rules_test_passes_the_sample_and_fails_without_rules(tmp_path: Path) -> None:
    paths = ROOT / "deploy/samples", tmp_path
    assert [CliRunner().invoke(full_app(), ["rules", "test", str(path)]).exit_code for path in paths] == [0, 1]


@pytest.mark.parametrize("form", ["text", "wide", "markdown", "json"])
def test_rule_text_is_inert(tmp_path: Path, form: str) -> None:
    (log := tmp_path / "app.log").write_text(LINE)
    folder = save(tmp_path, rule(namespace=None, remedy=HOSTILE), rule("bad", pattern="("))
    result = run(str(log), "--rules", folder, "-o", form, width=400)
    assert "bad: spec.pattern" in result.stderr
    (line,) = (line for line in result.stdout.splitlines() if "[bold red]x[/]" in line)
    assert not {"\x1b", "\u202e"} & set(line)
    assert form != "markdown" or (line.startswith("- Rule advice: `` ") and line.endswith(" ``"))


def test_diagnose_leaves_out_noise(tmp_path: Path) -> None:
    (log := tmp_path / "app.log").write_text("INFO starting\nError: environment variable LEDGER_URL is not set")
    assert "LEDGER_URL" in run(str(log)).stdout
    folder = save(tmp_path, rule(namespace=None, pattern="LEDGER_URL", ignore=True))
    report = json.loads(run(str(log), "--rules", folder, "-o", "json").stdout)
    assert report.pop("ruleMatches")[0]["noise"]
    assert "LEDGER_URL" not in str(report)


def test_live_diagnose_uses_installed_rules() -> None:
    cluster = FakeCluster(kinds.NAMESPACE.body(metadata={"name": NS}), POD, rule(source="Condition"))
    assert "Rule: ledger: The ledger is locked." in run(cluster=cluster).stdout


@pytest.mark.parametrize("error", [NotFound("no CRD"), Forbidden("old role"), Unavailable("down"), TimeoutError()])
async def test_the_agent_continues_without_rules(error: Exception) -> None:
    assert await read_advice(serve(error), CLOCK, NS, EVIDENCE, EMPTY) == []


async def test_the_coordinator_tolerates_a_missing_crd() -> None:
    await review_rules(serve(NotFound("no CRD")), CLOCK)
    with pytest.raises(Unavailable):
        await review_rules(serve(Unavailable("down")), CLOCK)


async def test_advice_is_limited_in_count_size_and_time() -> None:
    cluster, ticks = serve([rule(f"r{n}") for n in range(9)]), count()
    slow = SimpleNamespace(now=lambda: NOW + timedelta(seconds=next(ticks)))
    assert len(await read_advice(cluster, CLOCK, NS, EVIDENCE, EMPTY)) == 4
    assert not await read_advice(cluster, slow, NS, EVIDENCE, EMPTY)
    assert not await read_advice(cluster, CLOCK, NS, EVIDENCE, Diagnosis(hypotheses=[], gaps=["é" * 1000] * 6))
    assert not await read_advice(cluster, CLOCK, NS, EVIDENCE, Diagnosis(hypotheses=[], explained=True))


def test_only_display_code_reads_rule_matches() -> None:
    sources = [path for root in ("operator", "agents") for path in (ROOT / root).rglob("*.py")]
    readers = {path for path in sources if ".rule_matches" in path.read_text()}
    display = {"_cli", "views", "summary", "report", "reports"}
    others = {path for path in readers if not display & set(path.relative_to(ROOT).parts)}
    assert {"/".join(path.parts[-2:]) for path in others} == {"phases/diagnosis.py", "notifier/messages.py"}


def test_a_double_quoted_pattern_gets_its_line_and_a_hint(tmp_path: Path) -> None:
    (tmp_path / "rule.yaml").write_text('spec:\n  pattern: "LEDGER-\\d"')
    output = CliRunner().invoke(full_app(), ["rules", "test", str(tmp_path)]).stdout
    assert "rule.yaml: invalid YAML: line 2, " in output
    assert "single quotes" in output


@pytest.mark.parametrize("ignore", [False, True])
@pytest.mark.parametrize(("namespace", "matches"), [(None, True), (NS, True), ("other", False), ("default", False)])
def test_a_namespaced_rule_applies_unless_the_paste_names_another_namespace(
    tmp_path: Path, namespace: str | None, matches: bool, ignore: bool
) -> None:
    (log := tmp_path / "app.log").write_text(f"$ kubectl logs -n {namespace} web\n{LINE}" if namespace else LINE)
    report = json.loads(run(str(log), "--rules", save(tmp_path, rule(ignore=ignore)), "-o", "json").stdout)
    assert bool(report.get("ruleMatches")) is matches


@pytest.mark.parametrize(
    ("change", "field"),
    [
        ({"metadata": {"name": "Ledger Stuck"}}, "metadata.name"),
        ({"metadata": {"name": "ledger", "namespace": "team.a"}}, "metadata.namespace"),
        ({"kind": "diagnosisrule"}, "kind"),
        ({"kind": "DiagnosticRule"}, "kind"),
        ({"kind": None}, "kind"),
        ({"apiVersion": "incidentcommander.io/v1"}, "apiVersion"),
    ],
)
def test_rules_test_fails_what_the_api_server_rejects(tmp_path: Path, change: Any, field: str) -> None:
    result = CliRunner().invoke(full_app(), ["rules", "test", save(tmp_path, rule("bad") | change, rule())])
    assert f": {field}: " in result.stdout
    assert "1 passed, 1 failed" in result.stdout
