"""The YAML in docs/runbooks.md and deploy/custom-fixes."""

import pytest
import yaml

from incident_commander.api.policy import RemediationPolicy
from tests.unit.cli.stage import Stage
from tests.unit.docs.test_pages import ROOT, blocks

BLOCKS = [text for page, text in blocks() if page == ROOT / "docs/runbooks.md"]
(FIX,) = (text for text in BLOCKS if "kind: CronJob" in text)
(POLICY,) = (text for text in BLOCKS if "kind: RemediationPolicy" in text)
EXAMPLES = {path.stem: path.read_text() for path in sorted(ROOT.glob("deploy/custom-fixes/*.yaml"))}


@pytest.mark.parametrize("name", ["restart-connector", *EXAMPLES])
def test_runbook_check_accepts_the_fix(name, tmp_path):
    (tmp_path / "fix.yaml").write_text(EXAMPLES.get(name, FIX))
    ran = Stage().run("runbook", "check", str(tmp_path / "fix.yaml"))
    assert (ran.code, ran.out.partition("@")[0], ran.err) == (0, f"valid {name}", "")


def test_runbook_check_accepts_the_first_example(tmp_path):
    (tmp_path / "restart.yaml").write_text(BLOCKS[0])
    ran = Stage().run("runbook", "check", str(tmp_path / "restart.yaml"))
    assert (ran.code, ran.err) == (0, "")


def test_the_policy_of_the_how_to_is_valid():
    policy = yaml.safe_load(POLICY)
    spec = RemediationPolicy.model_validate(policy).spec
    assert spec.model_dump(mode="json", by_alias=True, exclude_unset=True).items() >= policy["spec"].items()


@pytest.mark.parametrize("name", EXAMPLES)
def test_an_example_defines_its_alert_and_has_no_api_token(name):
    account, template, runbook, rules = yaml.safe_load_all(EXAMPLES[name])
    assert [rule["alert"] for rule in rules["spec"]["groups"][0]["rules"]] == runbook["spec"]["match"]["alerts"]
    pod = template["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    assert (account["metadata"]["name"], account["automountServiceAccountToken"]) == (pod["serviceAccountName"], False)
