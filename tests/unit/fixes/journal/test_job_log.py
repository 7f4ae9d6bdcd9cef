"""The record of Jobs outlives them, and says since when it is complete."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.workloads.job_runs import may_concern, summarise_job
from incident_commander._fixes.journal.job_log import MAX_STORED_BYTES, JobLog, merge_jobs, parse_jobs
from incident_commander._fixes.journal.revision_log import parse_log
from incident_commander.api.meta import format_time

START = datetime(2026, 3, 1, tzinfo=UTC)
NOW = START + timedelta(minutes=3)


def job(name, seconds=60, *, namespace="shop", env=(), **metadata):
    at = format_time(START + timedelta(seconds=seconds))
    pod = {"containers": [{"name": "main", "image": "tools:1", "env": list(env)}]}
    return {
        "kind": "Job",
        "metadata": {"namespace": namespace, "name": name, "creationTimestamp": at, **metadata},
        "spec": {"template": {"spec": pod}},
        "status": {"completionTime": at},
    }


def store(*jobs):
    log = JobLog({})
    log.record_listing((), START)
    for each in jobs:
        log.record(each, NOW)
    return log.serialise()


def test_a_restart_retains_the_runs_and_begins_a_gap():
    restarted = JobLog(store(job("hook")))
    assert parse_jobs(restarted.serialise(), "shop", NOW).complete_since is None
    restarted.record_listing((), NOW)
    history = parse_jobs(restarted.serialise(), "shop", NOW)
    assert ([run.name for run in history.runs], history.complete_since) == (["hook"], NOW)


def test_a_silent_or_disconnected_journal_vouches_for_nothing():
    log, later = JobLog({}), START + timedelta(minutes=10)
    log.record_listing((), START)
    assert parse_jobs(log.serialise(), "shop", later).complete_since is None
    log.confirm(later)
    assert parse_jobs(log.serialise(), "shop", later).complete_since == START
    log.set_connected(False)
    assert parse_jobs(log.serialise(), "shop", later).complete_since is None


@pytest.mark.parametrize("stored", [{}, {"uid": "[]"}, store() | {"jobs.shop": "{"}])
def test_an_older_or_damaged_journal_is_a_gap(stored):
    assert parse_jobs(stored, "shop", NOW).complete_since is None
    assert JobLog(stored).serialise() == {}


def test_no_key_passes_for_a_revision_record():
    assert not any(map(parse_log, store(job("hook")).values()))


def test_a_discarded_run_is_a_gap():
    stored = store(*(job(f"task-{n}", n) for n in range(1, 60)))
    assert parse_jobs(stored, "shop", NOW).complete_since == START + timedelta(seconds=9)
    assert parse_jobs(stored, "other", NOW).complete_since == START
    stored = store(*(job("hook", namespace=f"team-{n}") for n in range(2000)))
    assert sum(map(len, stored.values())) <= MAX_STORED_BYTES
    assert parse_jobs(stored, "team-0", NOW).complete_since == START + timedelta(seconds=60)


def test_one_journal_cannot_hide_a_job():
    merged = merge_jobs([parse_jobs(stored, "shop", NOW) for stored in (store(), store(job("hook")))])
    assert [run.name for run in merged.runs] == ["hook"]


@pytest.mark.parametrize(("name", "is_recorded"), [("report-29000000", False), ("migrate-29000000", True)])
def test_a_scheduled_run_counts_only_if_it_migrates(name, is_recorded):
    owner = {"kind": "CronJob", "name": name.partition("-")[0], "controller": True}
    assert (summarise_job(job(name, ownerReferences=[owner])) is not None) is is_recorded


def test_a_common_database_ties_another_applications_job_to_the_workload_without_being_stored():
    env = [{"name": "DSN", "value": "postgres://ann:hunter2@db.example.com/orders"}]
    other = job("prepare", env=env, labels={"app": "invoices"})
    web = {"kind": "Deployment", "metadata": {"name": "web"}}
    for variables, expected in ((env, True), ([], False)):
        spec = {"template": {"spec": {"containers": [{"image": "web:2", "env": variables}]}}}
        assert may_concern(summarise_job(other), web | {"spec": spec}) is expected
    assert not any(text in str(store(other)) for text in ("hunter2", "example.com"))


@pytest.mark.parametrize("has_failed", [False, True])
@pytest.mark.parametrize(("blind_seconds", "is_gap"), [(3, False), (120, True)])
def test_a_new_listing_leaves_a_gap_only_after_a_long_silence(blind_seconds, is_gap, has_failed):
    log, listed_at = JobLog({}), NOW + timedelta(seconds=blind_seconds)
    log.record_listing((), START)
    log.record_progress(NOW)
    if has_failed:
        log.interrupt()
        log.confirm(listed_at)
        assert parse_jobs(log.serialise(), "shop", NOW).complete_since is None
    log.record_listing((), listed_at)
    assert parse_jobs(log.serialise(), "shop", listed_at).complete_since == (listed_at if is_gap else START)
