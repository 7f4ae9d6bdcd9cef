"""DiagnosisRules on a real API server, with the chart's RBAC and admission policies."""

from incident_commander.api import kinds
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House
from tests.functional.operator.case import ENDED, Case


def test_a_valid_rule_advises_and_an_invalid_one_gets_a_condition(house: House, prometheus: StubPrometheus) -> None:
    case = Case(house, prometheus, mode="Observe")
    path = kinds.DIAGNOSIS_RULE.path(case.namespace)
    for name, pattern in {"invalid": "Ready(?=x)", "valid": "Ready=False"}.items():
        spec = {"source": "Condition", "pattern": pattern, "meaning": "The mirror lags."}
        house.plane.request("POST", path, kinds.DIAGNOSIS_RULE.body(metadata={"name": name}, spec=spec))
    case.fire()
    status = case.await_phase(*ENDED)["status"]
    case.mend()
    assert status["outcome"] == "Recommended"
    assert [match["rule"] for match in status["ruleMatches"]] == ["valid"]

    def read_conditions() -> list[dict[str, str]]:
        rules = house.plane.request("GET", path)["items"]
        return [condition for rule in rules for condition in rule.get("status", {}).get("conditions", [])]

    house.wait("both rules have a status", lambda: len(read_conditions()) == 2)
    invalid, valid = read_conditions()
    assert (invalid["status"], invalid["reason"], valid["status"]) == ("False", "InvalidValue", "True")
    assert invalid["message"].startswith("spec.pattern: ")
