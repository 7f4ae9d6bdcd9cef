"""A command in a log line stays text, even where the advice quotes that line."""

import pytest

from incident_agents._diagnosis.complaints.lead import quote_message
from incident_agents._diagnosis.engine import run_diagnosis
from incident_agents._diagnosis.markup import Advice
from incident_agents._diagnosis.symptoms.known_errors import ALL, match_known_error
from incident_commander._adapters.destinations.slack_webhook import build_body
from incident_commander._fixes.planning.template import expand_for_display
from incident_commander._fixes.verification.cause import ONGOING_ERRORS, check_service_restored
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._reporting.summary import summarise
from incident_commander.api.causes import Cause
from incident_commander.api.incident import CheckResult, Incident, Verification
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Diagnosis, Hypothesis
from tests.unit.agents.diagnosis import builders
from tests.unit.cli.stage import applied
from tests.unit.core.consensus.council import NOW
from tests.unit.reporting.views.test_summary_texts import escalate, vary

COMMAND = "kubectl delete ns shop"
TEXTS = pytest.mark.parametrize("text", [f"try `{COMMAND}` now", f"fix: {COMMAND}. Or", f"please run {COMMAND}. Or"])


def list_code(incident: Incident) -> list[str]:
    """Return the code spans of the next step and of the Slack message."""
    notice = build_notice(incident, 1, "Escalated", NOW)
    texts = (summarise(incident).advice, build_body(notice)["text"])
    return [code for text in texts for code in text.partition("```")[0].split("`")[1::2]]


def assert_is_only_quoted(incident: Incident) -> None:
    assert "delete ns shop" in summarise(incident).next
    assert [code for code in list_code(incident) if "delete ns" in code] == []


@TEXTS
def test_a_message_to_investigate(text: str) -> None:
    assert_is_only_quoted(vary(facts={"remedy": quote_message(f"sync failed, {text}")}))


@TEXTS
def test_a_name_that_a_known_error_captures(text: str) -> None:
    match = match_known_error(ALL, f"Invalid HTTP_HOST header: '{text}'. You may need to add it to ALLOWED_HOSTS.")
    assert_is_only_quoted(vary(facts=match.advice))


@TEXTS
def test_an_alert_label_in_the_message_of_a_runbook(text: str) -> None:
    message = expand_for_display("Check the route ${alert.labels.path}.", {"alert.labels.path": text})
    assert_is_only_quoted(escalate(message=message))


@TEXTS
def test_an_error_that_outlasts_the_fix(text: str) -> None:
    summary = f"Deployment/web still logs errors: {text}"
    errors = Hypothesis(cause=Cause.APPLICATION_ERROR, confidence=70, summary=summary, analyser=ONGOING_ERRORS)
    checks = [check_service_restored([], Diagnosis(hypotheses=[errors]))]
    verification = Verification(result=CheckResult.FAIL, checks=checks)
    assert_is_only_quoted(escalate(reason=Reason.CAUSE_REMAINS, execution=applied(), verification=verification))


def test_a_line_that_imitates_a_confirming_command() -> None:
    web = builders.deployment()
    replica_set = builders.replica_set(web, "6d4b75cb6d")
    pod = builders.pod(replica_set, "abcde", builders.crash_looping())
    log = builders.log(pod, f"panic: unknown user bob; to tell them apart: {COMMAND}", previous=True)
    evidence = builders.evidence(web, web, replica_set, pod, builders.node(), logs=[log])
    incident = escalate(run_diagnosis(evidence, None, builders.NOW).diagnosis.hypotheses[0])
    assert [code for code in list_code(incident) if "delete ns" in code] == []
    assert COMMAND in summarise(incident).cause


def test_slack_does_not_encode_the_operator_between_two_commands() -> None:
    first, second = (f"kubectl incident revert {digit * 12} -n shop" for digit in "01")
    incident = vary(facts={"remedy": f"Revert it: {first}", "revertCommand": first, "revertCommand2": second})
    assert list_code(incident).count(f"{first} && {second}") == 2


def test_no_advised_command_runs_into_its_sentence() -> None:
    commands = (command for error in ALL for command in Advice.parse(error.remedy).commands)
    assert [code for code in commands if {"a", "first", "in", "its", "the", "to"} & set(code.split())] == []


def test_the_catalogue_marks_its_commands() -> None:
    assert [error.name for error in ALL if ": kubectl " in error.remedy or error.remedy.count("`") % 2] == []
