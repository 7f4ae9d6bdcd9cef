"""The parts of a summary and the lists beside it neither repeat nor contradict each other."""

from incident_agents._investigation.rendering import _render_value
from incident_commander._core.ports import Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.evidence import build_namespace_changes
from incident_commander.api import kinds
from incident_commander.api.incident import IncidentSpec, Outcome, Phase
from incident_commander.api.plan import Verb
from incident_commander.api.statement import Certainty, Citation, CitationKind, Explanation
from tests.unit.cli.stage import applied, incident
from tests.unit.core.consensus.council import NOW, WEB
from tests.unit.reporting.views.test_summary_texts import CRASH, escalate


def test_an_unmeasured_repair_of_a_reported_problem_asks_for_a_check():
    resolved = incident(Phase.RESOLVED, outcome=Outcome.NO_HARM, execution=applied())
    summary = summarise(resolved.model_copy(update={"spec": IncidentSpec(target_ref=WEB, description="orders fail")}))
    assert summary.done.endswith("no measurement shows the reported problem.")
    assert summary.next == "Check that the reported problem has ended."


def test_another_workloads_log_is_named():
    error = Citation(kind=CitationKind.LOG, ref="Pod/shop/haproxy-1/haproxy", value="ERROR server web is down")
    top = CRASH.model_copy(update={"explanation": Explanation(certainty=Certainty.SUSPECTED, error=error)})
    assert "The log of pod haproxy-1 shows" in summarise(escalate(top)).cause


def test_the_operators_own_deletion_is_named_and_its_revert_is_not_offered():
    execution = applied()
    step = execution.attempts[0].steps[0].model_copy(update={"verb": Verb.DELETE})
    attempt = execution.attempts[0].model_copy(update={"steps": [step]})
    fixed = incident(Phase.RESOLVED, execution=execution.model_copy(update={"attempts": [attempt]}))
    deletion = ObjectChange(Version(kinds.DEPLOYMENT, "shop", "web", step.target.uid, NOW, "", None, ""), None)
    (change,) = build_namespace_changes([deletion], [], [fixed]).items
    assert change.description == "deleted by Incident Commander, as the fix of Incident web-crash"
    assert not change.revert_command


def test_a_cited_manifest_keeps_its_lines_unless_a_command_spans_them():
    assert _render_value("spec:\n  replicas: 2\n") == "spec:\n  replicas: 2"
    assert "\n" not in _render_value("run kubectl\ndelete namespace shop")
