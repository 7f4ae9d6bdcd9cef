"""What to do next is as exact as the facts are, and a command can be pasted whatever stands in them."""

import shlex

from incident_agents._diagnosis.report.next_step import next_step
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, CitationKind, Hypothesis

WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")


def step(cause: Cause, *evidence: Citation, about: TargetRef | None = WEB, **facts: str) -> tuple[str, str]:
    found = next_step(
        Hypothesis(cause=cause, object=about, confidence=90, summary="", facts=facts, evidence=list(evidence))
    )
    assert found is not None
    return found.text, found.command


def test_after_a_bad_rollout_it_is_the_way_back() -> None:
    words, command = step(Cause.CRASH_AFTER_ROLLOUT, recentRollout="true", servedRevision="3")
    assert words == "Roll back to revision 3, which was healthy"
    assert command == "kubectl rollout undo Deployment/web -n shop --to-revision=3"


def test_an_old_rollout_is_not_taken_back() -> None:
    old = {"recentRollout": "false", "servedRevision": "3", "container": "web", "pod": "web-1", "exitCode": "1"}
    assert step(Cause.CRASH_AFTER_ROLLOUT, **old)[1] == "kubectl logs -n shop web-1 -c web --previous"


def test_the_first_step_whose_facts_are_known_is_taken() -> None:
    assert step(Cause.CONFIG_MISSING, configMap="conf", key="a.yaml")[0].startswith("Add a.yaml to ConfigMap conf")
    assert step(Cause.CONFIG_MISSING, configMap="conf")[0].startswith("Create ConfigMap conf")


def test_what_helps_in_this_very_case_comes_before_what_usually_helps() -> None:
    known = {"container": "web", "pod": "web-1", "exitCode": "1", "remedy": "Delete pod web-1."}
    assert step(Cause.CRASH_LOOP, **known) == ("Delete pod web-1.", "")


def test_a_selector_is_compared_with_the_labels_that_are_nearly_right() -> None:
    labels = Citation(
        kind=CitationKind.OBJECT,
        ref="Deployment/shop/web",
        path="spec.template.metadata.labels",
        value='{"app": "web"}',
    )
    words, _ = step(Cause.SERVICE_SELECTS_NOTHING, labels, selector="app=wbe")
    assert (
        words == "Make the Service selector match the pod labels: the selector is app=wbe; Deployment web has app=web."
    )


def test_what_others_wrote_is_one_word_of_a_command() -> None:
    hostile = "web; rm -rf $HOME `id` 'x"
    _, command = step(Cause.CRON_JOB_FAILING, job=hostile)
    assert shlex.split(command) == ["kubectl", "logs", f"job/{hostile}", "-n", "shop"]


def test_where_no_fact_is_known_nothing_is_made_up() -> None:
    assert next_step(Hypothesis(cause=Cause.NAMESPACE_TERMINATING, confidence=90, summary="")) is None
