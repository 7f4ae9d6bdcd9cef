"""Errors are read by operation and errno, quoted to their end, and recognised whatever precedes them."""

import tomllib
from itertools import product
from pathlib import Path

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.reasons import ambiguous_errors
from incident_agents._diagnosis.symptoms.known_errors import ROUTINE_ERRORS
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.system_errors import parse_system_error
from tests.unit.agents.diagnosis import builders as b

FORMATS = (
    'level=fatal msg="cannot start: {call} {path}: no space left on device"',
    "Error: ENOSPC: no space left on device, {call} '{path}'",
    "OSError: {call} failed: [Errno 28] No space left on device: '{path}'",
    '[emerg] {call}() "{path}" failed (28: No space left on device)',
    "watcher.go:41] watcher stopped: {call} {path}: No space left on device (os error 28)",
)
TABLE = "NAME    READY   STATUS             RESTARTS   AGE\nweb-0   0/1     CrashLoopBackOff   7          20m\n"
LOG = "2024-03-01T10:00:00Z FATAL the ledger is sealed\n"


def diagnose_crash(*lines, message="", reason="Error"):
    web = b.deployment(ready=0)
    replicas = b.replica_set(web, "a", ready=0)
    pod = b.pod(replicas, "x", b.crash_looping(last=b.ended(1, reason, message=message)))
    return diagnose(b.evidence(web, replicas, pod, logs=[b.log(pod, *lines)]), b.incident(), b.NOW).hypotheses[0]


@pytest.mark.parametrize(
    ("call", "meanings"),
    [
        ("write", ["DiskFull"]),
        ("mkdir", ["DiskFull"]),
        ("watch", ["TooManyWatches"]),
        ("inotify_add_watch", ["TooManyWatches"]),
        ("semget", []),
        ("keyctl", []),
    ],
)
def test_the_operation_decides_what_an_errno_means(call, meanings):
    for layout, path in product(FORMATS, ("/data/a.db", "/srv/watch/write")):
        line = layout.format(call=call, path=path)
        error = parse_system_error(line)
        assert (error.operation, error.object, error.errno) == (call, path, "ENOSPC"), line
        assert [name for name in ("DiskFull", "TooManyWatches") if get_phrases(name).match(line)] == meanings, line


def test_an_exhausted_watch_limit_gets_no_advice_about_disks():
    top = diagnose_crash("FATAL unable to watch /etc/app: no space left on device")
    assert (top.facts["resource"], top.confidence < 80) == ("fileWatches", True)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("FATAL write /tmp/a: no space left on device", ("inodes", "df -i")),
        ("FATAL cannot create watcher: too many open files", ("max_user_instances", "ulimit -n")),
        ("exec /app/run: exec format error", ("architecture", "#!", "--copy-to=", "-c web -- od -c -N 20 /app/run")),
        ("FATAL listen tcp 10.0.0.9:80: bind: cannot assign requested address", ("IPv6", "ip address")),
    ],
)
def test_an_ambiguous_error_names_its_causes_and_a_check(line, expected):
    for top in (diagnose_crash(line), diagnose_crash(message=line)):
        assert all(text in top.summary.partition("possible causes")[2] for text in expected), top.summary


def test_every_ambiguous_error_is_reachable_and_complete():
    entries = tomllib.loads(Path(ambiguous_errors.__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    for key, entry in entries.items():
        assert parse_system_error(key) or key in {error.name for error in ROUTINE_ERRORS}
        assert len(entry["causes"]) > 1
        assert entry["check"].format(exec="", object="")


@pytest.mark.parametrize("wrappers", [0, 10, 80])
def test_an_unknown_error_is_quoted_to_its_end(wrappers):
    text = "cannot run a step: " * wrappers + "the ledger is sealed"
    for top in (
        diagnose_crash(f"FATAL {text}"),
        diagnose_crash(message=text),
        diagnose_crash("ERROR no favicon", message=text),
        diagnose_crash(message=f"starting\npanic: {text}\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:9"),
        diagnose_crash(message=text, reason="StartError"),
    ):
        assert "the ledger is sealed" in top.summary
        assert any("the ledger is sealed" in citation.value for citation in top.evidence)


@pytest.mark.parametrize(
    "command", ["kl web-0", "kc logs web-0", "./show.sh", "cat out.txt", "KUBECONFIG=x kubectl logs web-0"]
)
@pytest.mark.parametrize("layout", ["$ kgp\n{table}$ {command}\n{log}", "me@box:~$ {command}\n{log}\n{table}"])
def test_output_is_recognised_after_any_command(layout, command):
    text = layout.format(table=TABLE, command=command, log=LOG)
    evidence = read_evidence(build_bundle([("paste", text.encode())], b.NOW))
    assert [(log.pod, "".join(log.lines)) for log in evidence.logs] == [("web-0", LOG.strip())]


@pytest.mark.parametrize("extension", ["", ".txt", ".out", ".log", ".json", ".yaml"])
@pytest.mark.parametrize(
    "pods",
    [TABLE, "apiVersion: v1\nkind: Pod\nmetadata: {name: web-0, namespace: a}\nspec: {containers: [{name: web}]}\n"],
)
def test_files_are_recognised_with_any_extension(tmp_path, pods, extension):
    (tmp_path / f"pods{extension}").write_text(pods)
    (tmp_path / f"web-0{extension}").write_text(LOG)
    assert [log.pod for log in read_evidence(open_bundle(tmp_path)).logs] == ["web-0"]
