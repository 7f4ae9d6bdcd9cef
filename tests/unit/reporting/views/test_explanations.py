"""Outputs format a hypothesis's explanation, and choose neither its certainty nor its quote."""

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from rich.console import Console

from incident_agents._diagnosis.report.document import build_document
from incident_agents._diagnosis.report.report import Report, Root
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._cli.diagnose import terminal
from incident_commander._cli.diagnose.markdown import report_markdown
from incident_commander._core.tables.cause.facts import FixResult
from incident_commander._core.tables.cause.table import explain_result
from incident_commander._facts.redaction.tenancy import confine_to_namespaces
from incident_commander._processes.coordinator.relations.messages import describe_coincidence
from incident_commander._reporting.formatting.citations import quote_error
from incident_commander._reporting.formatting.headline import build_headline
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.brief import build_brief
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api.approval_reason import format_approval_reason
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Phase
from incident_commander.api.plan import ActionName, FieldValue, Op, Operation
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Brief, Certainty, Diagnosis, Explanation, Hypothesis
from tests.unit.cli.stage import Stage, incident
from tests.unit.core.consensus.council import NOW
from tests.unit.reporting.views.test_summary_texts import CRASH, cite_log, escalate, render_page, vary

NOISE, ERROR = *cite_log("ERROR cannot open GeoIP"), *cite_log("ERROR NoSuchColumn")
COMMAND = f"kubectl exec {'web-' * 40}1 -n shop -- sh -c 'df; id'"


def explain(certainty: Certainty = Certainty.SUSPECTED, **fields: Any) -> Hypothesis:
    return CRASH.model_copy(update={"evidence": [NOISE], "explanation": Explanation(certainty=certainty, **fields)})


def build_report(top: Hypothesis) -> Report:
    return Report("web", NOW, Verdict.CAUSE_FOUND, "a crash", [Root(top, [], None, "", "")], [], [], {}, [])


def render_summaries(top: Hypothesis) -> list[str]:
    console = Console(width=300)
    with console.capture() as screen:
        console.print(terminal.render_page(build_report(top)))
    waiting = summarise(incident(Phase.AWAITING_APPROVAL, hypotheses=[top]))
    return [
        render_page(escalate(top)),
        Stage.of(escalate(top)).run("show", "web-crash").out,
        f"{waiting.problem} {waiting.cause} {waiting.advice}",
        screen.get(),
        report_markdown(build_report(top)).partition("###")[0],
    ]


def test_every_output_has_the_whole_explanation() -> None:
    top = explain(error=ERROR, scope="only /checkout fails", command=COMMAND)
    documents = str(build_brief(build_detail(escalate(top)))), str(build_document(build_report(top)).explanation)
    for text in (*render_summaries(top), *documents):
        assert [part for part in ("Suspected", "NoSuchColumn", "/checkout", COMMAND) if part not in text] == [], text
        assert "88%" not in text


def test_a_confirmed_cause_without_an_error_has_no_quote_and_no_command() -> None:
    for text in render_summaries(explain(Certainty.CONFIRMED, command=COMMAND)):
        assert ("Confirmed: " in text, "GeoIP" in text, COMMAND in text) == (True, False, False), text


def test_a_stored_cause_keeps_its_quote_and_is_never_confirmed() -> None:
    for text in render_summaries(CRASH.model_copy(update={"confidence": 99, "evidence": [ERROR]})):
        assert ("Suspected: " in text, "NoSuchColumn" in text) == (True, True), text


def test_a_refuted_cause_is_neither_the_headline_nor_advised() -> None:
    explanation = explain_result(FixResult.UNCHANGED)
    escalated = vary(explanation=explanation)
    summary = summarise(escalated)
    assert summary.cause.startswith("Not identified. Refuted: the newest revision exits.")
    assert explanation.link in summary.cause.lower()
    assert "rollout" not in build_headline(escalated) + summary.advice


def test_the_error_of_another_namespace_is_removed_although_the_evidence_omits_it() -> None:
    diagnosis = Diagnosis(hypotheses=[explain(error=ERROR.model_copy(update={"ref": "Pod/bank/db-0/db"}))])
    assert "NoSuchColumn" not in str(confine_to_namespaces(diagnosis, {"shop"}))


def test_a_typed_command_is_marked_exactly() -> None:
    command = "kubectl exec web -- grep -c and /etc/hosts"
    escalated = vary(facts={"remedy": f"Count them: {command}"}, brief=Brief(command=command))
    assert f"`{command}`" in summarise(escalated).next


@pytest.mark.parametrize(
    ("cause", "facts", "opening"),
    [
        (Cause.DEPENDENCY_SLOW, {"reason": "RateLimited"}, "Dependency rate limit, affecting"),
        (Cause.HARMFUL_CHANGE, {"suspectedChange": "Job/fill created"}, "Harmful change in Job/fill, affecting"),
        (Cause.HARMFUL_CHANGE, {"suspectedChange": "Deployment/web 4"}, "Harmful change in"),
    ],
)
def test_the_headline_locates_the_cause(cause: Cause, facts: dict[str, str], opening: str) -> None:
    assert build_headline(vary(cause=cause, facts=facts)).startswith(f"{opening} Deployment/web (suspected): ")


def test_the_revert_of_a_scaling_names_the_replicas() -> None:
    plan = incident(Phase.AWAITING_APPROVAL).status.plan
    scaling = {
        "action": ActionName.REVERT_CHANGE,
        "operations": [Operation(op=Op.REPLACE, path="/spec/replicas", value="4")],
        "pre_image": [FieldValue(path="/spec/replicas", value="1")],
    }
    plan = plan.model_copy(update={"steps": [plan.steps[0].model_copy(update=scaling)]})
    assert "to scale it back from 1 to 4 replicas" in build_headline(incident(Phase.AWAITING_APPROVAL, plan=plan))


def test_an_approval_request_gives_each_reason_once() -> None:
    reasons = ("it reverts a, which may be deliberate", "it is slow", "it reverts b, which may be deliberate")
    assert format_approval_reason(*reasons, "it is slow") == f"{reasons[0]}; it is slow; it reverts b"


def test_an_unexplained_error_is_quoted_once_and_the_next_step_opens_its_log() -> None:
    error = ERROR.model_copy(update={"ref": "Pod/shop/web-6d4b75cb6d-x7k2p/proxy", "value": '"GET / HTTP/1.1" 503 6'})
    explanation = Explanation(certainty=Certainty.NOT_IDENTIFIED, error=error)
    brief = Brief(cause=f"it reports {quote_error(error)}")
    summary = summarise(vary(cause=Cause.UNKNOWN, facts={}, brief=brief, explanation=explanation))
    assert summary.cause.count("503") == 1
    assert "`kubectl logs web-6d4b75cb6d-x7k2p -n shop -c proxy --tail=200`" in summary.next


def test_the_confirming_command_of_a_paste_invents_no_container(tmp_path: Path) -> None:
    command = "kubectl logs web-6d4b75cb6d-x7k2p -n shop --previous"
    paste = tmp_path / "paste.txt"
    paste.write_text(f'$ {command}\nFATAL: password authentication failed for user "web"\n')
    assert command in Stage.of(escalate()).run("diagnose", str(paste)).out


def test_a_page_says_what_to_expect_and_where_the_setting_is() -> None:
    top = explain(command=COMMAND, reading="expect a full disk", specifics="it is in Secret login")
    for text in render_summaries(top)[:3]:
        assert all(part in " ".join(text.split()) for part in ("expect a full disk", "Secret login")), text


def test_guidance_does_not_repeat_the_content_of_another_namespace() -> None:
    path = "/data/customers/acme/ledger"
    error = ERROR.model_copy(update={"ref": "Pod/bank/db-0/db", "value": f"cannot open {path}"})
    diagnosis = Diagnosis(hypotheses=[explain(error=error, command=f"ls {path}", specifics="key acme")])
    assert "acme" not in str(confine_to_namespaces(diagnosis, {"shop"}))


def test_other_failing_workloads_are_named_only_in_the_same_namespace() -> None:
    failures: list[Any] = [
        SimpleNamespace(workload=f"Deployment/{namespace}/{name}", namespace=namespace, started_at=NOW)
        for namespace, name in (("shop", "web"), ("shop", "cart"), ("bank", "ledger"))
    ]
    note = describe_coincidence(failures[0], failures[1:])
    assert [word for word in ("cart", "1 outside", "bank", "ledger") if word in note] == ["cart", "1 outside"]


def test_a_rollback_names_the_suspected_edit_that_it_leaves() -> None:
    facts = {"editedObjects": "ConfigMap/web", "revertCommand": "kubectl incident revert abc -n shop"}
    edit = explain().model_copy(update={"cause": Cause.HARMFUL_CHANGE, "facts": facts})
    step = summarise(incident(Phase.AWAITING_APPROVAL, hypotheses=[explain(), edit])).next
    assert all(value in step for value in facts.values()), step


def test_a_page_for_a_shared_cause_quotes_the_workloads_own_error() -> None:
    unknown = explain(Certainty.NOT_IDENTIFIED, error=ERROR).model_copy(update={"cause": Cause.UNKNOWN})
    cause = summarise(escalate(unknown, Reason.SHARED_CAUSE, message="Suspected shared cause: DNS")).cause
    assert ("shared cause" in cause, "NoSuchColumn" in cause) == (True, True)
