"""Removed names resolve lazily, and their shims accept the released arguments."""

import asyncio
import importlib
import subprocess
import sys
from typing import Any

import pytest
import typer
import yaml
from prometheus_client import CollectorRegistry
from rich.console import Console

from incident_agents._diagnosis.engine import run_diagnosis
from incident_agents._diagnosis.report.report import report_of
from incident_commander._adapters.telemetry.instruments.instrument import Source
from incident_commander._compat.diagnosis import find_gateway_faults
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._processes.gateway.alerts.load_limit import Admission
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.moved import MOVED_NAMES
from tests.unit.agents.diagnosis.builders import NOW, log
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.test_released import DATA

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def resolve(path: str) -> Any:
    module, _, name = path.partition(":")
    return getattr(importlib.import_module(module), name)


def released(name: str) -> Any:
    (path,) = (old for old in MOVED_NAMES if old.endswith(f":{name}"))
    return resolve(path)


@pytest.mark.parametrize(("old", "new"), MOVED_NAMES.items())
def test_an_old_name_resolves_to_its_successor(old: str, new: str) -> None:
    assert resolve(old) is resolve(new)


def test_an_old_name_warns_and_an_unknown_name_fails() -> None:
    with pytest.warns(DeprecationWarning, match="compat.objects.climb"):
        released("climb")
    with pytest.raises(AttributeError, match="no attribute 'typo'"):
        resolve("incident_commander.evidence.kube.owners:typo")


def test_shims_are_not_loaded_until_used() -> None:
    program = "import sys, incident_commander.evidence.owners; assert 'incident_commander._compat' not in sys.modules"
    subprocess.run([sys.executable, "-c", program], check=True)


def test_a_bundle_is_diagnosed_and_an_incident_rendered() -> None:
    evidence = asyncio.run(released("replay")(Bundle(DATA / "bundle")))
    assert resolve("incident_agents.diagnosis.engine:weigh")(evidence, None, evidence.captured_at)
    status = Incident.model_validate(yaml.safe_load((DATA / "incidents.yaml").read_text())["items"][0]).status
    assert status.plan is not None
    console = Console()
    for name, arguments in {
        "report_view": (report_of("shop", run_diagnosis(evidence, None, evidence.captured_at)),),
        "evidence_view": (status.hypotheses, status.gaps),
        "votes_view": (status.consensus,),
        "certificate_line": (status.consensus.certificate,),
        "step_diff": (1, status.plan.steps[0]),
        "undo_diff": (status.execution.attempts[0],),
    }.items():
        with console.capture() as output:
            console.print(released(name)(*arguments))
        assert output.get().strip(), name


def test_commands_register_on_another_application() -> None:
    app = typer.Typer()
    for path in MOVED_NAMES:
        if path.endswith(":register"):
            resolve(path)(app)
    group: Any = typer.main.get_command(app)
    assert {"approve", "breaker", "bundle", "diagnose", "keys", "list", "run"} <= group.commands.keys()


def test_shims_keep_their_argument_order() -> None:
    assert released("Judged")("freeze", False, "FreezeWindow", "frozen", None).to_result().guard == "freeze"
    assert not released("matches")({"matchLabels": {"app": "web"}}, {"app": "api"})
    target = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
    assert 'container="app"' in released("memory_limit")(target, "app").promql
    assert released("saturated")([(second, 99.0) for second in range(10)], 100).limit == 100


def test_a_declared_counter_starts_at_zero() -> None:
    registry = CollectorRegistry()
    declaration = released("CounterOf")("fixes_total", next(iter(Source)), "Fixes.", {"result": ("ok",)})
    released("begin")(declaration.make(registry), declaration)
    assert registry.get_sample_value("fixes_total", {"result": "ok"}) == 0


def test_a_ticket_releases_what_it_reserved() -> None:
    admission = Admission(1, 100)
    with released("Ticket")(admission) as ticket:
        ticket.grow(10)
        assert (admission.requests, admission.body_bytes) == (1, 10)
    assert (admission.requests, admission.body_bytes) == (0, 0)


def test_a_deprecated_detector_reports_only_its_own_fault() -> None:
    cluster = shop()
    line = "[error] 31#31: *7 client intended to send too large body: 2097152 bytes"
    cluster.logs.append(log(cluster.pods["web"], *[line] * 3, container="web"))
    case = run_diagnosis(cluster.evidence(), None, NOW).case
    web, db = case.by_ref["Deployment/shop/web"], case.by_ref["Deployment/shop/db"]
    assert [len(list(find_gateway_faults(case, gateway))) for gateway in (web, db)] == [1, 0]
    assert [*released("closed_early")(case), *released("suffered")(case, web)] == []


def test_no_old_name_resolves_to_a_whole_analyser() -> None:
    assert [old for old, new in MOVED_NAMES.items() if new.endswith(":analyse") and not old.endswith(":analyse")] == []


def test_the_parsers_of_stored_sentences_keep_their_results() -> None:
    message = "waiting: the plan did not help and was undone (no pod is ready); to revert it, run undo"
    assert released("parse_conclusion")(message, ["no pod is ready"], "undo") == "the plan did not help"
    summary = "Job/a ran; Deployment/web has been failing since the Job ran"
    assert released("parse_workload_failing_after_job")(summary) == "Deployment/web"
    cited = {"kind": "Metric", "ref": "up", "path": "alert_symptom", "value": "errors rose [x]"}
    stored = {"cause": "HarmfulChange", "confidence": 60, "summary": "errors rose, after an edit", "evidence": [cited]}
    brief = released("read_brief")(resolve("incident_commander.api.statement:Hypothesis").model_validate(stored))
    assert (brief.symptom, brief.cause) == ("errors rose", "it began after an edit")
