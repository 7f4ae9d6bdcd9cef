"""Detection of inhibit rules that keep alerts from the gateway."""

import pytest
import yaml

from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.doctor.report import run_checks
from tests.unit.cli.doctor.test_checks import ROUTES, installation, the
from tests.unit.docs.test_pages import blocks


def check(*rules):
    return the("Inhibition", run_checks(installation(alertmanager={**ROUTES, "inhibit_rules": list(rules)})))


@pytest.mark.parametrize(
    ("source", "target", "equal", "verdict"),
    [
        ("alertname = InfoInhibitor", "severity = info", ["namespace"], Verdict.WARN),
        ('alertname="InfoInhibitor"', '{severity=~"info|none", team!="a,b"}', [], Verdict.WARN),
        ('alertname="InfoInhibitor"', '{severity="info", team="a"}', [], Verdict.OK),
        ('severity="critical"', 'severity=~"warning|info"', ["namespace"], Verdict.WARN),
        ('severity="critical"', 'severity=~"warning|info"', ["namespace", "alertname"], Verdict.OK),
        ('severity="critical"', 'severity="warning"', ["pod"], Verdict.OK),
        ('severity="critical"', 'severity="warning"', ["instance"], Verdict.OK),
        ('alertname="ClusterDown"', 'severity="warning"', [], Verdict.OK),
        (r'alertname=~"\\pL+"', 'severity="warning"', [], Verdict.SKIPPED),
    ],
)
def test_only_inhibition_by_unrelated_alerts_is_reported(source, target, equal, verdict):
    assert check({"source_matchers": [source], "target_matchers": [target], "equal": equal}).verdict is verdict


def test_following_the_advice_clears_the_warning():
    rule = {"source_match": {"alertname": "InfoInhibitor"}, "target_match_re": {"severity": "info|none"}}
    finding = check(rule)
    assert "CPUThrottlingHigh" in finding.message
    assert check(rule | {"target_matchers": [finding.advice.split("`")[1]]}).verdict is Verdict.OK


def test_the_documented_rules_pass():
    ((_, text),) = blocks("stack")
    assert check(*yaml.safe_load(text)["alertmanager"]["config"]["inhibit_rules"]).verdict is Verdict.OK
