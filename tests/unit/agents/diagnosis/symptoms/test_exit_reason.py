"""What a person reads of a program that keeps exiting: why it does, and what to do, whatever else its log says."""

import tomllib
from pathlib import Path
from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.report.next_step import next_step
from incident_commander._facts.redaction.lines import clean_lines
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis, Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    endpoint_slice,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    service,
    template,
    told,
)

PROGRAMS: dict[str, dict[str, Any]] = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))


def crashing(line: str, *, reachable: bool = True, rollout: bool = False) -> Diagnosis:
    """Of a program that calls ``store``, and ends with that line."""
    web = deployment(ready=0, revision=2)
    rs = replica_set(web, "6d4b75cb6d", revision=2, ready=0, age=400 if rollout else 86400)
    old = replica_set(web, "5f6b7c8d9e", revision=1, template=template("web", container(image="web:1")), ready=2)
    sick = pod(rs, "abcde", crash_looping())
    calls = ["ERROR http://store:80/rates: connect: connection refused"] * 3
    store = [service("store", {"app": "store"}), endpoint_slice(service("store", {}), reachable)]
    words = log(sick, *([] if reachable else calls), line, previous=True)
    return diagnose(evidence(web, rs, old, sick, *store, logs=[words]), incident(), NOW)


@pytest.mark.parametrize("line", ["unknown flag: --fast", "CRITICAL licence expired on 2026-02-28"])
def test_who_said_why_he_ends_is_not_explained_by_whom_he_could_not_reach(line: str) -> None:
    found = crashing(line, reachable=False)
    assert (found.hypotheses[0].cause, found.hypotheses[0].confidence) == (Cause.CRASH_LOOP, 79), told(found)


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("Error: Cannot find module 'fastify'", Cause.CRASH_AFTER_ROLLOUT),
        ("ERROR Could not acquire change log lock. Currently locked by other", Cause.DATABASE_LOCK_CONTENTION),
        ("# Can't handle RDB format version 12", Cause.CRASH_LOOP),
        ("CRITICAL licence expired on 2026-02-28", Cause.CRASH_LOOP),
    ],
)
def test_a_rollout_is_not_blamed_for_what_going_back_does_not_mend(line: str, cause: Cause) -> None:
    found = crashing(line, rollout=True)
    assert found.hypotheses[0].cause is cause, told(found)
    assert ("rolling back" in found.hypotheses[0].facts.get("avoid", "")) is (cause is not Cause.CRASH_AFTER_ROLLOUT)


def ended(text: str, code: int = 1) -> Hypothesis:
    """The first hypothesis about a Deployment whose only container said that, and then exited."""
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", crash_looping(code=code, reason="Error" if code else "Completed"))
    words = log(sick, *clean_lines(text, 1000), previous=True)
    found = diagnose(evidence(web, rs, sick, logs=[words]), incident(), NOW)
    assert found.hypotheses, told(found)
    return found.hypotheses[0]


@pytest.mark.parametrize("name", PROGRAMS)
def test_the_reason_of_the_end_stands_in_the_headline_with_what_to_do(name: str) -> None:
    program = PROGRAMS[name]
    top = ended(program["log"], program.get("code", 1))
    step = next_step(top)
    assert program["says"] in top.summary
    assert program.get("hides", "\n") not in top.summary
    assert top.cause == program.get("cause", "CrashLoop"), top.summary
    assert step is not None
    assert program.get("next", "") in step.text


def test_who_is_called_reads_which_database_or_limit_it_is_about() -> None:
    assert ended("ERROR Could not acquire change log lock.").facts["dependency"] == "its database"
    assert ended("ERROR max virtual memory areas vm.max_map_count [1] is too low").facts["resource"] == "memoryMaps"


@pytest.mark.parametrize(
    ("code", "name", "helps"),
    [
        (132, "SIGILL", "CPU"),
        (135, "SIGBUS", "/dev/shm"),
        (139, "SIGSEGV", "native library"),
        (159, "SIGSYS", "seccomp"),
    ],
)
def test_a_signal_that_ends_a_silent_program_is_named_with_what_helps(code: int, name: str, helps: str) -> None:
    top = ended("INFO listening on :8080", code)
    assert f"ended by {name}" in top.summary
    assert "listening on :8080" in top.summary
    assert helps in top.facts["remedy"]


def test_what_a_program_says_counts_more_than_the_signal_that_ended_it() -> None:
    assert "SIGSEGV" not in ended("FATAL unknown flag: --fast", 139).summary


def test_a_member_whose_address_another_had_keeps_its_volume() -> None:
    top = ended("RuntimeException: A node with address /10.0.3.7:7000 already exists, cancelling join.")
    assert "wiping the volume" in top.facts["avoid"]
