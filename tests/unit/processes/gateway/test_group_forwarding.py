"""Groups come only from policies, restrict no other policy, and let alerts reach a dependency's owners."""

import pytest

from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.checks.scope import check_namespace_groups
from incident_commander._facts.kube.namespace_groups import parse_group_policies
from incident_commander._fixes.planning.policy import select_policy
from incident_commander.api import kinds
from incident_commander.api.forwarding import FORWARDED_IN_GROUP
from incident_commander.api.namespace_group import list_group_namespaces
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.statement import Severity
from tests.unit.cli.doctor.test_checks import installation
from tests.unit.processes.gateway.harness import Bench, alert, post
from tests.unit.processes.gateway.test_forwarding import escalate, reconcile


def declare(*groups, **spec):
    declared = [{"name": f"g{n}", "namespaces": list(members)} for n, members in enumerate(groups)]
    return {"metadata": {"name": "groups"}, "spec": {"namespaceGroups": declared, **spec}}


def test_membership_ignores_the_match_and_is_not_transitive():
    policies = parse_group_policies([declare(("web", "pay"), ("pay", "bank"), match={"namespaces": ["other"]})])
    members = [sorted(list_group_namespaces(policies, name)) for name in ("web", "pay", "other")]
    assert members == [["pay", "web"], ["bank", "pay", "web"], ["other"]]


def test_a_glob_shares_nothing():
    assert parse_group_policies([declare(("web", "*"))]) == []


def test_a_policy_still_restricts_after_groups_are_added():
    auto = {"metadata": {"name": "auto"}, "spec": {"mode": "Auto", "actions": ["RestartRollout"]}}
    policies = [RemediationPolicy.model_validate(body) for body in (auto, declare(("web", "bank"), mode="Observe"))]
    policy = select_policy(policies, namespace="web", labels={}, severity=Severity.WARNING, target_kind="Deployment")
    assert policy.spec.mode is Mode.OBSERVE


def test_doctor_warns_about_a_missing_member():
    objects = {
        kinds.REMEDIATION_POLICY: [declare(("web", "bank"), ("web", "bnak"))],
        kinds.NAMESPACE: [{"metadata": {"name": name}} for name in ("web", "bank")],
    }
    complete, incomplete = check_namespace_groups(installation(objects=objects))
    assert (complete.verdict, incomplete.verdict) == (Verdict.OK, Verdict.WARN)
    assert "no namespace bnak" in incomplete.message


@pytest.mark.parametrize(
    ("members", "age", "is_forwarded"),
    [(("web", "bank"), 30, True), (("web", "bank"), 5, False), (("web", "vault"), 30, False)],
)
async def test_an_alert_is_forwarded_within_the_group_after_a_wait(members, age, is_forwarded):
    bench = Bench()
    bench.api.create(kinds.REMEDIATION_POLICY, None, declare(members))
    for name in ("web", "bank", "vault"):
        bench.api.create(kinds.NAMESPACE, None, {"metadata": {"name": name}})
        bench.deployment("ledger", name)
        spec = {"selector": {"app": "ledger"}, "ports": [{"port": 80}]}
        bench.api.create(kinds.SERVICE, name, {"metadata": {"name": "ledger"}, "spec": spec})
    await post(bench.app(), alert(namespace="web", app="ledger"))
    escalate(bench, "bank/ledger")
    bench.clock.advance(age)
    await reconcile(bench)
    copies = [copy for incident in bench.incidents("bank") for copy in incident.spec.alerts]
    assert [FORWARDED_IN_GROUP in copy.annotations for copy in copies] == [True] * is_forwarded
