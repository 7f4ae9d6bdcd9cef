"""Doctor states what ``spec.safeFixes`` does, and where it cannot work."""

import pytest

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.checks.install_checks import CHECKS, check_safe_fixes
from incident_commander.api import kinds
from incident_commander.api.presets import Preset, build_policy
from tests.unit.core.consensus.council import NOW


def check(preset, *, changes="true", destinations=("pager",), **spec):
    policy = build_policy(preset, "shop-preset", ["shop"])
    policy["spec"] |= spec
    container = {"env": [{"name": "INCIDENT_COMMANDER_CHANGES", "value": changes}]}
    deployment = {"spec": {"template": {"spec": {"containers": [container]}}}}
    objects = {kinds.REMEDIATION_POLICY.resource: [policy], kinds.DEPLOYMENT.resource: [deployment]}
    assert check_safe_fixes in CHECKS
    return list(check_safe_fixes(Facts(NOW, "incident-commander", "admin", objects=objects, destinations=destinations)))


def test_a_policy_without_the_field_has_no_finding():
    assert check(Preset.OBSERVE, changes="false", destinations=()) == []


@pytest.mark.parametrize(
    ("preset", "options", "text"),
    [
        (Preset.AUTO, {}, "is fixed without approval"),
        (Preset.AUTO, {"destinations": Unread("forbidden")}, "is fixed without approval"),
        (Preset.APPROVE, {"destinations": ()}, "only mode Auto"),
    ],
)
def test_the_effect_is_stated_for_the_policys_mode(preset, options, text):
    (finding,) = check(preset, **options)
    assert (finding.verdict, text in finding.message, "shop-preset" in finding.message) == (Verdict.OK, True, True)


@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ({"changes": "false"}, "changes.enabled"),
        ({"destinations": ()}, "add a destination"),
        ({"approval": {"expiresAfterSeconds": 300}}, "waitSeconds"),
    ],
)
def test_a_missing_prerequisite_is_a_warning(options, advice):
    _, finding = check(Preset.AUTO, **options)
    assert (finding.verdict, advice in finding.advice) == (Verdict.WARN, True)
