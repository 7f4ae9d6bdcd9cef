"""A release that has migrated its data is mended forward."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.report.next_step import next_step
from incident_agents._diagnosis.report.people import get_avoid_advice
from incident_commander._fixes.planning.replacement.downgrades import omit_lost_log
from tests.unit.agents.diagnosis.analysers.running.test_crashes import rolled_out
from tests.unit.agents.diagnosis.builders import NOW, container, crash_looping, ended, evidence, incident, log, meta

FLYWAY = 'Successfully applied 1 migration to schema "public", now at version v{} (execution time 00:00.031s)'


def top(new, old="started"):
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    logs = [log(objects[3], new, "panic: nil map", previous=True), log(objects[2], old)]
    return diagnose(evidence(web, *objects, logs=logs), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    "line",
    [
        FLYWAY.format(7),
        "== 20260301101500 SplitNames: migrated (0.0412s) =====",
        "  Applying orders.0014_amount_in_cents... OK",
        "ChangeSet db/changelog.xml::14::ann ran successfully in 31ms",
        "Batch 9 run: 2 migrations",
        '{"level":"info","msg":"migration 14 complete"}',
        "INFO Index format converted to v5",
        "WARN 412 documents converted; this cannot be undone",
        "WARN Do not downgrade: version 4 takes these records for damaged",
        "INFO storage upgraded from format 2 to format 3",
        "INFO applying migration 0008_cents",
        "INFO  [alembic.runtime.migration] Running upgrade 1975ea83b712 -> ae1027a6acf, add a column",
        "WARN this step is irreversible",
        "INFO rewriting 412 records to format 3",
        "INFO the new layout is not backward compatible",
    ],
)
def test_nobody_is_told_to_roll_it_back(line):
    found = top(line, FLYWAY.format(6))
    assert found.facts["migrated"]
    assert found.evidence[0].value == line.strip()
    assert "rollout undo" not in next_step(found).command
    assert get_avoid_advice(found).startswith("a rollback")


@pytest.mark.parametrize(
    "line",
    [
        'Schema "public" is up to date. No migration necessary.',
        "Successfully validated 14 migrations",
        "migrations complete",
        "skipping already applied migration 0014_cents",
        "  Applying orders.0014_amount_in_cents...Traceback (most recent call last):",
        "migration 14 failed, and was rolled back",
        "ERROR cannot roll back transaction: connection closed",
    ],
)
def test_what_changed_no_data_leaves_the_way_back(line):
    assert "rollout undo" in next_step(top(line)).command


def test_so_does_a_migration_that_each_pod_runs_for_itself():
    assert "migrated" not in top(FLYWAY.format(6), FLYWAY.format(6)).facts


def test_so_does_one_that_began_and_failed():
    web, objects = released()
    logs = [
        log(objects[3], "applying migration 0008_cents", "migration 0008_cents failed: syntax error", previous=True)
    ]
    assert "migrated" not in facts(web, objects, logs)


def released():
    return rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")


def facts(web, objects, logs=()):
    return diagnose(evidence(web, *objects, logs=logs), incident(), NOW).hypotheses[0].facts


def done(name):
    return {"name": name, "state": ended(0, "Completed")}


@pytest.mark.parametrize(
    ("name", "age", "said", "expected"),
    [
        ("db-migrate-x7k2p", 500, "done in 2.1 s", "migrationUnknown"),
        ("release-15-x7k2p", 500, FLYWAY.format(7), "migrated"),
        ("db-migrate-x7k2p", 500, "No migrations to apply.", ""),
        ("db-migrate-x7k2p", 86_400, "done in 2.1 s", ""),
        ("backup-x7k2p", 500, "done in 2.1 s", ""),
    ],
    ids=["by its name", "by its words", "nothing to do", "of an earlier release", "other work"],
)
def test_a_pod_that_ran_before_the_release_may_have_done_it(name, age, said, expected):
    web, objects = released()
    status = {"phase": "Succeeded", "containerStatuses": [done("web")]}
    ran = {"apiVersion": "v1", "kind": "Pod", "metadata": meta(name, age=age), "spec": {"containers": [container()]}}
    ran["status"] = status
    assert verdict(web, [*objects, ran], [log(ran, said)]) == expected


@pytest.mark.parametrize(
    ("image", "line", "expected"),
    [("web:1.5.0", FLYWAY.format(7), "migrated"), ("web:1.5.0", "ok", "migrationUnknown"), ("web:1.4.0", "ok", "")],
)
def test_an_init_container_that_is_only_named_for_migrations_is_a_doubt(image, line, expected):
    web, (old, new, serving, crashing) = released()
    old["spec"]["template"]["spec"]["initContainers"] = [container("migrate", "web:1.4.0")]
    for spec in (new["spec"]["template"]["spec"], crashing["spec"]):
        spec["initContainers"] = [container("migrate", image)]
    crashing["status"]["initContainerStatuses"] = [done("migrate")]
    assert verdict(web, [old, new, serving, crashing], [log(crashing, line, container="migrate")]) == expected


def test_a_note_of_its_authors_is_heeded():
    web, objects = released()
    web["metadata"]["annotations"]["kubernetes.io/change-cause"] = "1.5.0: amounts in cents, do not roll back"
    assert facts(web, objects)["migrated"] == "1.5.0: amounts in cents, do not roll back"


@pytest.mark.parametrize(
    ("cause", "migrated"),
    [
        ("1.5.0 with the migration of prices", True),
        ("1.5.0, no migrations", False),
        ("migration to structured logging", False),
        ("migration to the new schema", True),
        ("1.5.0 without migration", False),
    ],
)
def test_a_release_that_is_said_to_bring_one_is_taken_to_have_run_it(cause, migrated):
    web, objects = released()
    web["metadata"]["annotations"]["kubernetes.io/change-cause"] = cause
    assert ("migrated" in facts(web, objects)) is migrated


@pytest.mark.parametrize(
    "said",
    [
        'migration 0008 ("cents") is applied',
        "the conversion of prices has no way back",
        "older versions cannot read these files",
        "LOG:  statement: ALTER TABLE prices RENAME COLUMN euros TO cents",
    ],
)
def test_other_words_for_it_count_as_well(said):
    web, objects = released()
    assert "migrated" in facts(web, objects, [log(objects[3], said, previous=True)])


def verdict(web, objects, logs=()):
    signs = omit_lost_log(facts(web, objects, logs))
    return next((name for name in ("migrated", "migrationUnknown") if name in signs), "")


@pytest.mark.parametrize(
    ("labels", "expected"),
    [
        ({"app": "web"}, "migrated"),
        ({"app": "invoices-migrate"}, ""),
        ({"app": "db-migrate"}, "migrationUnknown"),
        ({}, "migrationUnknown"),
    ],
)
def test_a_job_counts_only_against_its_own_application(labels, expected):
    web, objects = released()
    web["spec"]["template"].setdefault("metadata", {})["labels"] = {"app": "web"}
    job = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": meta("schema-x7k2p", age=500) | {"labels": labels},
        "spec": {"containers": [container("web", "flyway/flyway:10")]},
        "status": {"phase": "Succeeded", "containerStatuses": [done("web")]},
    }
    assert verdict(web, [*objects, job], [log(job, FLYWAY.format(7))]) == expected


@pytest.mark.parametrize(("change", "expected"), [({"image": "web:2"}, "migrationUnknown"), ({"args": ["--fast"]}, "")])
def test_a_lost_first_log_matters_only_with_new_code(change, expected):
    web, objects = rolled_out(crash_looping(code=1), **change)
    assert verdict(web, objects, [log(objects[3], "No migrations to apply.", previous=True)]) == expected


def test_a_release_that_never_started_has_not_migrated():
    web, objects = released()
    web["metadata"]["annotations"]["kubernetes.io/change-cause"] = "1.5.0 with a schema migration"
    objects[3]["status"]["containerStatuses"] = [{"name": "web", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]
    assert verdict(web, objects, [log(objects[2], "No migrations to apply.")]) == ""
