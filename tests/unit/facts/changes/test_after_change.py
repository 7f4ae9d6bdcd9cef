"""Samples and lines since a change, without those that still tell of the time before."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._facts.changes.after_change import filter_evidence_since
from incident_commander._facts.promql import queries
from incident_commander._facts.snapshot.evidence import build_target_ref
from tests.unit.agents.diagnosis.builders import NOW, ago, deployment, evidence, log, pod, replica_set, running, series


@pytest.mark.parametrize(
    ("query", "minutes", "ages"),
    [
        (queries.cpu_throttled, 20, [120, 60, 0]),
        (queries.cpu_throttled, 6, [300, 240, 180, 120, 60, 0]),
        (queries.memory_working_set, 20, [420, 360, 300, 240, 180, 120, 60, 0]),
    ],
    ids=["a rate of an old pod", "a rate of a pod that came after it", "a gauge"],
)
def test_only_samples_that_know_nothing_of_the_time_before_are_kept(query, minutes, ages):
    measured = replace(series("asked", [0.8] * minutes, step=60), query=query(build_target_ref(deployment())))
    after = filter_evidence_since(
        replace(evidence(deployment()), metrics={"asked": measured}), NOW - timedelta(minutes=7)
    )
    (kept,) = after.metrics["asked"].series
    assert [NOW.timestamp() - at for at, _ in kept.points] == ages


@pytest.mark.parametrize(("ready", "kept"), [("True", ["since"]), ("False", ["meanwhile", "since"])])
def test_what_was_said_until_a_change_arrived_counts_only_while_the_pod_is_not_well(ready, kept):
    web = pod(replica_set(deployment(), "6d4b75cb6d"), "aaaaa", running(age=3600))
    web["status"]["conditions"] = [{"type": "Ready", "status": ready, "lastTransitionTime": ago(seconds=60)}]
    said = log(web, f"{ago(seconds=200)} before", f"{ago(seconds=90)} meanwhile", f"{ago(seconds=30)} since")
    (after,) = filter_evidence_since(evidence(deployment(), web, logs=[said]), NOW - timedelta(seconds=120)).logs
    assert [line.split()[1] for line in after.lines] == kept
