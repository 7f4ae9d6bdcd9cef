"""A log that was pasted alone, of a program that may run or have ended."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.facts.bundles.test_pasted import found

BROKEN = "1:M 02 Dec 2026 06:12:02.004 # Bad file format reading the append only file appendonly.aof.3.incr.aof"
TOO_LOW = "max virtual memory areas vm.max_map_count [65530] is too low, increase to at least [262144]"
TIMEOUT = "[2026-12-03 13:09:48 +0000] [1] [CRITICAL] WORKER TIMEOUT (pid:7)"
KILLED = "[2026-12-03 13:09:49 +0000] [1] [ERROR] Worker (pid:7) was sent SIGKILL! Perhaps out of memory?"


@pytest.mark.parametrize(
    ("log", "cause", "remedy"),
    [
        (f"1:M 02 Dec 2026 06:12:00.982 * Server initialized\n{BROKEN}", Cause.APPLICATION_ERROR, "repair"),
        (f"{TOO_LOW}\nINFO stopping ...\nINFO stopped\nINFO closed", Cause.RESOURCE_LIMIT_REACHED, "vm.max_map_count"),
        ("write /prometheus/wal/1: no space left on device", Cause.RESOURCE_LIMIT_REACHED, "Free space"),
        (f"{TIMEOUT}\n{KILLED}", Cause.APPLICATION_ERROR, "--timeout"),
    ],
    ids=["the last words", "before its farewell", "what running programs say too", "one explains the other"],
)
def test_what_is_known_to_end_programs_counts_wherever_it_stands(log: str, cause: Cause, remedy: str) -> None:
    top = found(f"it broke tonight\n\n{log}\n")
    assert top.cause is cause
    assert remedy in top.facts["remedy"]


def test_a_calm_line_is_no_trouble() -> None:
    calm = "10-listen.sh: info: can not modify /etc/nginx/conf.d/default.conf (read-only file system?)"
    assert found(f"{calm}\nstart worker process 29\n").cause is Cause.UNKNOWN


def test_what_a_controller_says_is_about_the_object_that_it_works_at() -> None:
    line = (
        '{"level":"error","msg":"Reconciler error","controllerKind":"GitRepository","GitRepository":{"name":"fleet",'
        '"namespace":"flux-system"},"error":"unable to list remote: ssh: handshake failed: knownhosts: key mismatch"}'
    )
    assert str(found(f"{line}\n").object) == "GitRepository/flux-system/fleet"
