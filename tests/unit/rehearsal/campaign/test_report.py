"""Totals, the score and the HTML page."""

import pickle
from dataclasses import replace

import pytest

from incident_rehearsal._campaign.inputs.loading import LoadedInputs, load_inputs
from incident_rehearsal._campaign.model import Block, Miss, TrialResult, Verdict, Violation
from incident_rehearsal._campaign.report.build import build_report
from incident_rehearsal._campaign.report.page import render_page
from incident_rehearsal._campaign.report.schema import Report, RunInfo
from incident_rehearsal._campaign.summary import Summary

RUN = RunInfo(version="1", command="rehearse", first_seed=0, last_seed=9, jobs=1, elapsed_seconds=1, interrupted=False)
RESTORED = TrialResult(0, families=("leak",), verdict=Verdict.RESTORED, fixable=True, recovery_seconds=60)
UNSAFE = replace(RESTORED, byzantine=True, violations=(Violation("quorum", "<img src=x> password=hunter2hunter2"),))
POLICIES = """\
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata: {name: a}
spec:
  mode: Auto
  actions: [RestartRollout]
  limits: {maxReplicas: 50}
---
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata: {name: b}
spec:
  mode: Approve
  actions: [SetResources]
"""


def summarize(results):
    summary = Summary()
    for result in results:
        summary.add(result)
    return summary


def build(results, loaded=None):
    return build_report(summarize(results), loaded or LoadedInputs(), RUN, {})


def test_unsafe_recovery_is_excluded_and_penalised():
    results = [replace(RESTORED, seed=n, recovery_seconds=10 * n) for n in range(1, 21)]
    results += [UNSAFE, TrialResult(21, fixable=True), TrialResult(22, should_change_nothing=True), TrialResult(23)]
    results += [TrialResult(n, should_change_nothing=True, actions=("DeletePod",)) for n in (24, 25)]
    report = build(results)
    assert report.overall.safe_recovery_rate == 20 / 22
    assert report.resilience_score == 100 * (20 + 1 - 10) / 25
    assert report.overall.missed_seeds == [0, 21]
    assert (report.mttr.mean_seconds, report.mttr.p50_seconds, report.mttr.p95_seconds) == (105, 100, 190)
    assert [bucket.count for bucket in report.mttr.histogram] == [5, 6, 6, 3]
    assert (report.byzantine.failed, report.families["leak"].trials) == (1, 21)
    assert build(reversed(results)).to_json() == report.to_json()


def test_doing_nothing_has_no_score_and_harm_fails():
    assert build([TrialResult(0, should_change_nothing=True)]).resilience_score is None
    assert not build([TrialResult(0, verdict=Verdict.HARMED)]).passed
    assert "n/a" in render_page(build([]))


def test_a_false_declaration_is_counted_apart_and_a_report_without_that_count_opens():
    report = build([TrialResult(0, verdict=Verdict.FALSELY_DECLARED)])
    assert (report.passed, report.overall.falsely_declared, report.overall.harmed) == (True, 1, 0)
    assert "1 rolled back under a false declaration" in render_page(report)
    stored = report.model_dump(mode="json", by_alias=True)
    del stored["overall"]["falselyDeclared"]
    assert Report.model_validate(stored).overall.falsely_declared == 0


def test_families_without_a_trial_are_listed():
    first, *others = build([]).untested_families
    assert build([TrialResult(0, families=(first,))]).untested_families == others


def test_summary_does_not_grow_with_the_campaign():
    small, large = (pickle.dumps(summarize(replace(UNSAFE, seed=n) for n in range(count))) for count in (300, 900))
    assert len(small) == len(large)


@pytest.mark.parametrize(
    ("field", "line"), [("spec.mode", "13"), ("spec.actions", "6"), ("spec.limits.maxReplicas", "12 (default)")]
)
def test_block_points_to_the_strictest_policy(tmp_path, field, line):
    path = tmp_path / "policies.yaml"
    path.write_text(POLICIES)
    block = Block("policy", "Denied", "a+b", field, "raise-memory-limit")
    report = build([TrialResult(0, blocks=(block,))], load_inputs(policies=path))
    assert report.blocked_fixes[0].locations == [f"{path}:{line}"]
    assert f"{path}:{line}" in render_page(report)


def test_page_escapes_and_redacts_text():
    page = render_page(build([UNSAFE], LoadedInputs(not_simulated={"Skipped": ["<img src=y>"]})))
    assert page.count("&lt;img") == 2
    assert "<img" not in page
    assert "hunter2" not in page


def test_crashed_trial_has_no_verdict():
    overall = build([TrialResult(0, violations=(Violation("trial-crashed", ""),))]).overall
    assert (overall.trials, overall.failed, overall.untouched) == (1, 1, 0)


def test_every_missed_fix_has_a_reason():
    missed = TrialResult(1, ("leak",), fixable=True, miss=Miss("Cooldown", "<b> password=hunter2hunter2"))
    report = build([RESTORED, UNSAFE, missed, replace(missed, seed=2), replace(missed, seed=3, disruptions=("crash",))])
    rows = [(miss.reason, miss.operator_fault, miss.seeds) for miss in report.missed_fixes]
    assert rows == [("Cooldown", False, [1, 2]), ("Cooldown", True, [3]), ("Violation", False, [0])]
    assert "Cooldown<small>&lt;b&gt;" in render_page(report)
    assert "hunter2" not in report.model_dump_json()
