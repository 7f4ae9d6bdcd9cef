"""Doctor compares the memory limits with the size of the cluster."""

import re
from functools import reduce
from pathlib import Path

import pytest
import yaml

from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.checks.sizing import MEMORY_USE, check_memory_limits
from incident_commander._cli.doctor.report import is_healthy, run_checks
from incident_commander.api import kinds
from tests.unit.cli.doctor.test_checks import installation, the

VALUES = yaml.safe_load((Path(__file__).parents[4] / "charts/incident-commander/values.yaml").read_text())
DEFAULTS = {name: VALUES.get(name, VALUES["agents"])["resources"]["limits"]["memory"] for name in MEMORY_USE}


def build_facts(pods, limits):
    def deployment(name, limit):
        container = {"name": name, "resources": {"limits": {"memory": limit}} if limit else {}}
        spec = {"replicas": 1, "template": {"spec": {"containers": [container]}}}
        return {"metadata": {"name": name}, "spec": spec, "status": {"readyReplicas": 1}}

    return installation(pod_count=pods, objects={kinds.DEPLOYMENT: [deployment(*item) for item in limits.items()]})


@pytest.mark.parametrize("pods", [0, 500, 5000])
def test_the_default_limits_suffice_for_the_measured_sizes(pods):
    assert the("Memory limits", run_checks(build_facts(pods, DEFAULTS))).verdict is Verdict.OK


@pytest.mark.parametrize("name", ["agent-detection", "agent-verification"])
def test_a_journal_writer_outgrows_256_mib_with_5000_pods(name):
    assert [f.verdict for f in check_memory_limits(build_facts(5000, {name: "256Mi"}))] == [Verdict.WARN]


def test_a_large_cluster_outgrows_the_detector():
    (finding,) = check_memory_limits(build_facts(80_000, {"detector": "384Mi", "gateway": "512Mi"}))
    assert finding.verdict is Verdict.WARN
    assert re.fullmatch(r"with 80,000 pods, detector needs about \d+ MiB \(limit 384 MiB\)", finding.message)
    assert re.fullmatch(r"raise detector\.resources\.limits\.memory to \d+Mi", finding.advice)


@pytest.mark.parametrize("name", MEMORY_USE)
@pytest.mark.parametrize("pods", [10, 150_000])
def test_the_advice_names_a_chart_value_and_ends_the_warning(name, pods):
    (finding,) = check_memory_limits(build_facts(pods, {name: "64M"}))
    value, limit = re.fullmatch(r"raise (\S+)\.limits\.memory to (\S+)", finding.advice).groups()
    assert isinstance(reduce(dict.get, value.split("."), VALUES), dict)
    assert [f.verdict for f in check_memory_limits(build_facts(pods, {name: limit}))] == [Verdict.OK]


def test_a_container_without_a_limit_cannot_outgrow_it():
    assert [f.verdict for f in check_memory_limits(build_facts(150_000, {"detector": None}))] == [Verdict.OK]


def test_the_check_is_skipped_without_permission_to_count():
    findings = run_checks(build_facts(Unread("403 Forbidden"), DEFAULTS))
    assert the("Memory limits", findings).verdict is Verdict.SKIPPED
    assert is_healthy(findings)


def test_components_that_were_not_measured_are_not_judged():
    assert not list(check_memory_limits(build_facts(150_000, {"all-in-one": "64Mi", "console": "64Mi"})))
