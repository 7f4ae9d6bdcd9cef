"""A caller gets a 403, and only the log of its proxy says from whom."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.running.test_regressions import failures
from tests.unit.agents.diagnosis.builders import log, template
from tests.unit.agents.diagnosis.shop import shop, tier


def denied(made, client=None, words="ERROR the write was answered 403"):
    made.add("egress", tier("egress", "squid:6", 3128), 3128)
    client = client or made.pods["web"]["status"]["podIP"]
    line = f"1798309862.199 0 {client} TCP_DENIED/403 3510 POST http://orders:8080/write - HIER_NONE/- text/html"
    made.logs = [log(made.pods["egress"], *[line] * 9, container="egress"), log(made.pods["web"], *failures(words))]
    return [one for one in made.diagnose().hypotheses if "denies" in one.summary]


def test_its_rules_are_to_be_changed():
    (found,) = denied(shop())
    assert (found.cause, found.object.name) == (Cause.DEPENDENCY_DOWN, "egress")
    assert found.facts["remedy"].startswith("Allow orders:8080")


def test_the_caller_is_to_be_changed_whose_release_lost_its_exemptions():
    made = shop()
    made.release("web", 300, template=template("web", tier("web", "web:7", 8000, NO_PROXY="orders")))
    (found,) = denied(made)
    assert found.facts["remedy"] == "Add orders:8080 back to NO_PROXY of Deployment/web."


@pytest.mark.parametrize("how", [{"client": "10.9.9.9"}, {"words": "INFO served"}], ids=["a stranger", "it is well"])
def test_other_denials_are_as_they_should_be(how):
    assert denied(shop(), **how) == []
