"""A cause comes with one quote, a command that tests it, and the names that its advice needs."""

import shlex
import tomllib
from collections import defaultdict
from pathlib import Path

import pytest

from incident_agents._diagnosis import engine
from incident_agents._diagnosis.causes import commands
from incident_agents._diagnosis.causes.quotes import settle_quote
from incident_agents._diagnosis.finding import build_workload_finding, truncate_fact
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._facts.logs.system_errors import parse_system_error
from incident_commander._facts.snapshot import citing
from incident_commander._facts.text.phrases import shorten_clauses
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, log
from tests.unit.agents.diagnosis.captured_cases import worked_up
from tests.unit.agents.diagnosis.failure.test_failure_errors import BUG, FAILED, LOGIN, NOISE, SERVED, record
from tests.unit.agents.diagnosis.shop import shop


@pytest.mark.parametrize("quoted", [NOISE[0], BUG])
def test_a_summary_quotes_only_the_chosen_error(quoted):
    evidence = record({SERVED: range(60, 200), FAILED: range(60), BUG: range(60), NOISE[0]: range(5, 200, 45)})
    case = engine.build_case(evidence, None, NOW)
    finding = build_workload_finding(
        Cause.APPLICATION_ERROR,
        next(workload for workload in case.workloads if workload.name == "orders"),
        confidence=70,
        summary=f"it fails: {quoted}; revision 1 was healthy",
        evidence=[citing.cite_log(evidence.logs[-1], quoted)],
    )
    settled, error = settle_quote(case, finding)
    assert error.value == BUG
    assert settled.summary == (finding.summary if quoted == BUG else "it fails; revision 1 was healthy")


def test_a_database_is_queried_for_its_state():
    explanation = worked_up("writes-refused").diagnosis.hypotheses[0].explanation
    assert "pg_is_in_recovery" in explanation.command
    assert "standby" in explanation.reading


def test_refused_credentials_name_their_secret_and_key():
    app = shop("postgres:16", 5432)
    variable = {"name": "DB_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "login", "key": "pw"}}}
    app.pods["orders"]["spec"]["containers"][0]["env"].append(variable)
    app.logs.append(log(app.pods["orders"], *[LOGIN, FAILED] * 30, container="orders"))
    assert "Secret login, key pw" in engine.diagnose(app.evidence(), None, NOW).hypotheses[0].explanation.specifics


def test_every_command_has_a_known_cause_and_valid_quoting():
    for key, entry in tomllib.loads(Path(commands.__file__).with_suffix(".toml").read_text()).items():
        assert Cause(key.split()[0])
        assert shlex.split(entry["command"].format_map(defaultdict(str)))
        assert entry["reading"]


@pytest.mark.parametrize("error", ["[Errno 13] Permission denied: '/data/a'", "EACCES: access denied, open '/data/a'"])
def test_the_path_to_check_is_not_the_path_of_the_request(error):
    assert parse_system_error(f"GET /orders failed: {error}").object == "/data/a"


def test_a_command_is_whole_or_absent():
    command = "kubectl delete pods -n shop -l app=web"
    assert "kubectl" not in truncate_fact(Remedy("word " * 46, command=command))
    assert "kubectl" not in shorten_clauses(f"run `{command}`", 35)
