"""Only a log that was read from the new image's first start, and that mentions no change, rules out a migration."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.reasons.migration_mentions import find_data_change
from incident_agents._diagnosis.reasons.migrations import describe_way_back
from incident_commander._fixes.planning.replacement.downgrades import find_lost_log, merge_migration_facts
from incident_commander.api.meta import format_time
from tests.unit.agents.diagnosis.analysers.running.test_crashes import rolled_out
from tests.unit.agents.diagnosis.builders import NOW, crash_looping, evidence, incident, log, meta, pod

STARTED = NOW - timedelta(seconds=400)


@pytest.mark.parametrize(
    "lines",
    [
        ["Applying schema deltas for v84"],
        ["Beginning migration SplitNames", "Done with migration SplitNames"],
        ["Upgrading stored documents"],
        ["Updating database, please wait"],
        ["ALTER TABLE orders ADD note text"],
        ["running 0007_notes.sql"],
        ["Running migrations", "The database is up to date"],
        ["The schema is now up to date"],
        ["Migration[281]: add notes", "No pending migrations"],
        ["Found 2 pending migrations", "cache: nothing to do"],
        ["Applied 3 migrations, 0 migrations failed"],
        ["migrations completed performed=4 skipped=0"],
        ["Running migrations", *["loading"] * 30, "No pending migrations"],
    ],
)
def test_any_mention_is_a_doubt(lines):
    assert find_data_change(["starting", *lines, "listening"]) in lines


@pytest.mark.parametrize(
    "lines",
    [
        ["Checking migrations", "No pending migrations"],
        ["Apply all migrations: auth, orders", "Running migrations:", "No migrations to apply."],
        ["Validated 14 migrations", "Current version of schema: 14", "Schema is up to date. No migration necessary."],
        ["Starting DB migrations", "migrations completed performed=0 skipped=612"],
        ["Applied 0 migrations"],
        ["The database schema is up to date"],
        ['"GET /api/schema HTTP/1.1" 200', "Connection: Upgrade"],
    ],
)
def test_a_report_of_nothing_to_do_is_no_doubt(lines):
    assert find_data_change(["starting", *lines, "listening"]) is None


def release(image="registry.example.com/shop/web:1.5.0", **change):
    """The new pod started 400 s ago, and was ready 60 s later."""
    web, objects = rolled_out(crash_looping(code=1), **({"image": image} if image else {}), **change)
    running = {"name": "web", "ready": True, "state": {"running": {"startedAt": format_time(STARTED)}}}
    ready = {"type": "Ready", "status": "True", "lastTransitionTime": format_time(STARTED + timedelta(seconds=60))}
    objects[3]["status"] = {"phase": "Running", "conditions": [ready], "containerStatuses": [running]}
    return web, objects


def timed(new_pod, first, last, *, lines=("GET / 200",) * 2, is_partial=False):
    step = (last - first) / (len(lines) - 1)
    times = tuple(STARTED.timestamp() + first + n * step for n in range(len(lines)))
    return replace(log(new_pod, *lines), times=times, is_partial=is_partial)


def judge(web, objects, logs, first_logs=()):
    case = build_case(replace(evidence(web, *objects, logs=logs), first_logs=first_logs), incident(), NOW)
    return describe_way_back(case, case.by_ref["Deployment/shop/web"])


@pytest.mark.parametrize(
    ("head", "doubt"),
    [
        ((1, 90), ""),
        ((40, 90), ""),
        ((1, 30), "was cut before the start-up had ended"),
        ((200, 300), "may have been rotated"),
        (None, "only the end of"),
    ],
)
def test_the_head_must_cover_the_start_up(head, doubt):
    web, objects = release()
    heads = [timed(objects[3], *head, is_partial=True)] if head else []
    facts = judge(web, objects, [timed(objects[3], 390, 400, is_partial=True)], heads)
    assert doubt in facts["migrationUnknown"] if doubt else not facts


def test_a_short_log_may_be_the_file_after_a_rotation():
    web, objects = release()
    facts = judge(web, objects, [timed(objects[3], 395, 400, lines=("x" * 200,) * 500)])
    assert "was rotated" in facts["migrationUnknown"]
    assert not find_lost_log(facts)


def test_a_mention_in_the_head_is_quoted():
    web, objects = release()
    head = timed(objects[3], 1, 90, lines=("Applying schema deltas", "ready"), is_partial=True)
    facts = judge(web, objects, [timed(objects[3], 390, 400, is_partial=True)], [head])
    assert facts == {"migrationUnknown": "container web logged: Applying schema deltas"}


def test_the_same_image_raises_no_doubt():
    web, objects = release(image="", args=["--fast"])
    assert not judge(web, objects, [timed(objects[3], 390, 400, lines=("schema", "x"), is_partial=True)])


@pytest.mark.parametrize(("restarts", "is_lost"), [(1, False), (2, True)])
def test_the_kubelet_retains_one_earlier_container(restarts, is_lost):
    web, objects = release()
    objects[3]["status"]["containerStatuses"][0]["restartCount"] = restarts
    assert bool(find_lost_log(judge(web, objects, [log(objects[3], "starting", previous=True)]))) is is_lost


def test_a_replaced_first_pod_rules_nothing_out():
    web, objects = release()
    objects[3]["metadata"]["creationTimestamp"] = format_time(STARTED + timedelta(minutes=3))
    assert "was replaced" in find_lost_log(judge(web, objects, [log(objects[3], "starting")]))


def test_every_pod_that_started_before_the_first_was_ready_counts():
    web, objects = release()
    logs = [log(objects[3], "starting")]
    assert not judge(web, [*objects, pod(objects[1], "later", age=100)], logs)
    assert "was not read" in find_lost_log(judge(web, [*objects, pod(objects[1], "twin", age=399)], logs))
    created = {"apiVersion": "v1", "kind": "Event", "metadata": meta("created", age=399)}
    created |= {"involvedObject": {"name": objects[1]["metadata"]["name"]}, "message": "Created pod: deleted"}
    assert "was replaced" in find_lost_log(judge(web, [*objects, created], logs))


def test_a_report_cannot_weaken_a_doubt():
    sign, lost = {"migrationUnknown": "logged"}, {"migrationUnknown": "logged", "firstLogLost": "logged"}
    assert merge_migration_facts(sign, lost) == merge_migration_facts(lost, sign) == sign
    assert merge_migration_facts({}, lost) == lost
