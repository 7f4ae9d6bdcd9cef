"""What people copy from a terminal is diagnosed as the cluster would be, whatever programs did to it on the way.

The files in ``pasted/`` are what kubectl 1.32 printed of recorded outages.
"""

import json
import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import cache
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from typer.testing import CliRunner

from incident_agents._diagnosis.verdict import Verdict
from incident_commander._cli.apps import full_app
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import BundleError

NOW = datetime(2026, 12, 22, 13, 28, tzinfo=UTC)
MEMORY, CONFIG = (
    (Path(__file__).with_name("pasted") / f"{name}.txt").read_text(encoding="utf-8")
    for name in ("memory-limit", "missing-config")
)


def found(text: str | bytes, now: datetime = NOW) -> Hypothesis:
    content = text if isinstance(text, bytes) else text.encode()
    return diagnose_bundle(build_bundle([("paste.txt", content)], now)).diagnosis.hypotheses[0]


@cache
def told(text: str | bytes) -> tuple[Cause, str, str]:
    first = found(text)
    return first.cause, str(first.object), first.summary


def each_line(pattern: str, put: str) -> Callable[[str], str]:
    return lambda text: re.sub(f"(?m){pattern}", put, text)


WAYS: dict[str, Callable[[str], str | bytes]] = {
    "by Windows": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    "by PowerShell": lambda text: text.encode("utf-16"),
    "as UTF-16 without a mark": lambda text: text.encode("utf-16-le"),
    "with colours": each_line(r"^(\S+)", "\x1b[1;32m\\1\x1b[0m"),
    "with colours that lost their escape character": each_line(r"^(\S+)", r"[32m\1[0m"),
    "with other spaces": lambda text: text.replace(" ", "\u00a0"),
    "with typographic quotes and dashes": lambda text: (
        re.sub(r'"([^"\n]*)"', "\u201c\\1\u201d", text).replace("'", "\u2019").replace(" -n ", " \u2013n ")
    ),
    "with code fences": lambda text: f"Look at this:\n```console\n{text}\n```\nAny idea?",
    "indented": each_line("^", "    "),
    "quoted": each_line("^", "> "),
    "with an empty line after each": lambda text: text.replace("\n", "\n\n"),
    "without its commands": each_line(r"^\$ .*\n", ""),
    "at another prompt": each_line(r"^\$ kubectl", "me@laptop:~/shop$ k"),
    "in PowerShell": each_line(r"^\$ ", r"PS C:\\Users\\me> "),
    "by a chat that names the speaker": lambda text: f"[10:42, 1/12/2026] Alice: {text}",
    "by a chat that names him in each line": each_line("^(.+)$", r"[10:42] <alice> \1"),
    "by a terminal that breaks lines": lambda text: re.sub(r"(?m)^(.{100})(?=.)", r"\1\n", text),
}


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("text", [MEMORY, CONFIG], ids=["memory", "config"])
def test_a_paste_means_the_same_however_it_was_saved(text: str, way: str) -> None:
    assert told(WAYS[way](text)) == told(text)


def test_invalid_bytes_are_reported_and_the_rest_is_diagnosed() -> None:
    content = f"Grüße\n{MEMORY}".encode("cp1252")
    assert told(content) == told(MEMORY)
    gaps = build_bundle([("paste.txt", content)], NOW).findings()
    assert any("paste.txt" in gap and "line 1 is not UTF-8 text; save the file as UTF-8" in gap for gap in gaps)


def test_the_command_warns_of_invalid_bytes_beside_its_result() -> None:
    result = CliRunner().invoke(full_app(), ["diagnose", "-"], input=f"Grüße\n{MEMORY}".encode("cp1252"))
    assert "MemoryLimitTooLow" in result.stdout
    assert "line 1 is not UTF-8 text" in " ".join(result.stderr.split())


class TestADescription:
    def test_names_the_cause_its_object_and_its_facts(self) -> None:
        first = found(MEMORY)
        assert (first.cause, str(first.object)) == (Cause.MEMORY_LIMIT_TOO_LOW, "Deployment/shop/cache")
        assert first.facts["memoryLimit"] == "24Mi"
        assert found(CONFIG).facts["configMap"] == "web-settings"

    def test_says_when_it_was_printed(self) -> None:
        later = build_bundle([("paste.txt", MEMORY.encode())], NOW + timedelta(days=40)).captured_at
        assert abs(later - datetime(2026, 12, 22, 13, 27, 5, tzinfo=UTC)) < timedelta(seconds=15)

    def test_of_one_pod_leaves_open_what_others_do(self) -> None:
        assert "pods" in build_bundle([("paste.txt", MEMORY.encode())], NOW).incomplete_kinds

    def test_without_the_line_of_an_exit_code_makes_none_up(self) -> None:
        assert "exit code 0" not in found(re.sub(r".*Exit Code.*\n", "", MEMORY).replace("OOMKilled", "Error")).summary


class TestATable:
    PODS = """\
NAME                   READY   STATUS             RESTARTS      AGE
web-6c849598b6-v7x5r   0/1     CrashLoopBackOff   23 (2m ago)   4d20h
web-6c849598b6-vkczq   1/1     Running            0             4d20h
"""
    EVENTS = """\
LAST SEEN   TYPE      REASON             OBJECT                     MESSAGE
2m11s       Warning   FailedScheduling   pod/web-6c849598b6-v7x5r   0/3 nodes are available: 3 Insufficient memory.
"""

    def test_of_pods_tells_which_workload_keeps_exiting(self) -> None:
        first = found(f"$ kubectl get po -n shop\n{self.PODS}")
        assert (first.cause, str(first.object)) == (Cause.CRASH_LOOP, "Deployment/shop/web")
        assert "23 restarts" in first.summary
        assert "container" not in first.facts

    def test_of_pods_that_are_well_is_healthy(self) -> None:
        well = self.PODS.replace("0/1     CrashLoopBackOff   23 (2m ago)", "1/1     Running            0          ")
        assert diagnose_bundle(build_bundle([("paste.txt", well.encode())], NOW)).verdict is Verdict.HEALTHY

    @pytest.mark.parametrize("state", ["ImagePullBackOff", "Init:0/2", "ContainerCreating", "Terminating"])
    def test_does_not_say_why_and_nothing_is_made_up(self, state: str) -> None:
        text = self.PODS.replace("CrashLoopBackOff   23 (2m ago)", f"{state:18} 0          ")
        assert found(text).cause is Cause.UNKNOWN

    def test_of_events_tells_of_pods_that_nothing_else_names(self) -> None:
        first = found(self.EVENTS)
        assert (first.cause, str(first.object)) == (Cause.UNSCHEDULABLE_RESOURCES, "Deployment/default/web")
        assert [str(cited.kind) for cited in first.evidence] == ["Event"]

    def test_may_be_wide_and_of_all_namespaces(self) -> None:
        wide = """\
NAMESPACE   LAST SEEN   TYPE      REASON             OBJECT                     SUBOBJECT   SOURCE              MESSAGE                                           FIRST SEEN   COUNT   NAME
shop        2m11s       Warning   FailedScheduling   pod/web-6c849598b6-v7x5r               default-scheduler   0/3 nodes are available: 3 Insufficient memory.   12m          4       web-6c849598b6-v7x5r.18
"""  # noqa: E501
        assert str(found(wide).object) == "Deployment/shop/web"

    @pytest.mark.parametrize("table", [PODS, EVENTS])
    def test_means_the_same_where_grep_or_tail_left_its_heading_out(self, table: str) -> None:
        whole, cut = found(table), found(f"$ kubectl get ... | tail\n{table.partition(chr(10))[2]}")
        assert (cut.cause, cut.object, cut.summary) == (whole.cause, whole.object, whole.summary)

    def test_that_says_too_little_is_named(self) -> None:
        accounts = "NAME   SECRETS   AGE\nweb    1         3d\n"
        findings = build_bundle([("paste.txt", f"{self.PODS}\n{accounts}".encode())], NOW).findings()
        assert any("not enough detail" in finding for finding in findings)

    def test_of_somebody_who_watches_ends_with_the_newest_state(self) -> None:
        begins = (
            "NAME    READY   STATUS              RESTARTS   AGE\nweb-1   0/1     ContainerCreating   0          1s\n"
        )
        text = f"$ kubectl get pods -w\n{begins}web-1   1/1     Running             0          9s\n"
        (pod,) = build_bundle([("paste.txt", text.encode())], NOW).objects(kinds.POD)
        assert pod["status"]["phase"] == "Running"

    def test_may_have_labels_in_columns_of_their_own(self) -> None:
        text = "NAME    READY   STATUS    RESTARTS   AGE   TIER\nweb-1   1/1     Running   0          9s    front\n"
        (pod,) = build_bundle([("x", f"$ kubectl get pods -L example.org/tier\n{text}".encode())], NOW).objects(
            kinds.POD
        )
        assert pod["metadata"]["labels"] == {"example.org/tier": "front"}


class TestALogAlone:
    REFUSED = '2026-12-01T09:56:01Z FATAL: password authentication failed for user "shop"\n'

    def test_names_a_cause_without_making_up_a_pod(self) -> None:
        first = found(self.REFUSED)
        assert (first.cause, first.object) == (Cause.DATABASE_CREDENTIALS_INVALID, None)
        assert "unnamed" not in first.summary

    def test_that_ends_with_a_panic_is_of_a_program_that_does_not_run(self) -> None:
        panic = "panic: open /etc/app/config.yaml: permission denied\n\ngoroutine 1 [running]:\nmain.main()\n"
        first = found(f"INFO starting\n{panic}")
        assert first.confidence >= 60
        assert "permission denied" in first.summary
        assert {str(cited.kind) for cited in first.evidence} == {"Log"}

    def test_may_have_neither_times_nor_levels(self) -> None:
        assert build_bundle([("paste.txt", b"/entrypoint.sh: 3: gunicorn: not found\n")], NOW).log_places()
        words = build_bundle([("paste.txt", f"Hello, this gives an error:\n{MEMORY}".encode())], NOW)
        assert not words.log_places()
        assert any("Hello" in finding for finding in words.findings())

    def test_belongs_to_the_pod_that_its_command_names(self) -> None:
        first = found(f"$ kubectl -n shop logs web-1 -c app\n{self.REFUSED}")
        assert str(first.object) == "Pod/shop/web-1"
        assert first.evidence[0].ref == "Pod/shop/web-1/app"

    def test_belongs_to_the_one_pod_that_is_not_well(self) -> None:
        text = f"{MEMORY}\n\n{self.REFUSED}"
        places = build_bundle([("paste.txt", text.encode())], NOW).log_places()
        assert [(place.pod, place.container) for place in places] == [("cache-6b85cc84c9-f8mnt", "cache")]


def test_saved_objects_stand_beside_other_outputs() -> None:
    pod = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: web-1\n  namespace: shop\nstatus:\n  phase: Running\n"
    bundle = build_bundle(
        [("a", f"$ kubectl get pod web-1 -o yaml\n{pod}\n$ kubectl get pods\n{TestATable.PODS}".encode())], NOW
    )
    assert bundle.namespaces == {"shop"}
    assert len(bundle.objects(kinds.POD)) == 3


def test_a_manifest_does_not_say_that_its_pods_are_missing() -> None:
    manifest = "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\nspec:\n  replicas: 2\n"
    assert "not healthy" not in found(manifest).summary


def test_objects_may_lack_what_all_have() -> None:
    pod, service = ("apiVersion: v1\nkind: Pod\n", "apiVersion: v1\nkind: Service\nmetadata:\n  name: web\nspec:\n")
    assert build_bundle([("x", f"{pod}---\n{service}".encode())], NOW).was_collected(kinds.SERVICE)


def test_saved_json_may_have_its_lines_broken() -> None:
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-1", "namespace": "shop"}, "status": {}}
    text = re.sub(r"(?m)^(.{25})(?=.)", r"\1\n", json.dumps(pod, indent=4))
    assert [one["metadata"] for one in build_bundle([("paste.txt", text.encode())], NOW).objects(kinds.POD)] == [
        {"name": "web-1", "namespace": "shop"}
    ]


def test_the_end_of_a_description_tells_the_events_of_what_was_asked_for() -> None:
    end = """\
$ kubectl -n shop get pods
NAME                   READY   STATUS             RESTARTS   AGE
web-7d9f8c7b5d-x2x4z   0/1     ImagePullBackOff   0          12m

$ kubectl -n shop describe pod web-7d9f8c7b5d-x2x4z | tail -n 5
Tolerations:                 node.kubernetes.io/not-ready:NoExecute op=Exists for 300s
Events:
  Type     Reason  Age                From     Message
  ----     ------  ----               ----     -------
  Warning  Failed  9m (x5 over 12m)   kubelet  Failed to pull image "hub.example/web:2": hub.example/web:2: not found
"""
    assert found(end).cause is Cause.IMAGE_NOT_FOUND
    assert found(end.replace("not found", "401 Unauthorized")).cause is Cause.IMAGE_PULL_UNAUTHORIZED


def test_a_message_of_several_lines_is_read_to_its_end() -> None:
    said = f"""{MEMORY.partition("Events:")[0]}Events:
  Type     Reason       Age                 From     Message
  ----     ------       ----                ----     -------
  Warning  FailedMount  68s (x27 over 41m)  kubelet  MountVolume.MountDevice failed for volume "pvc-1" : exit status 32
Mounting command: mount
Output: mount: /dev/longhorn/pvc-1 already mounted or mount point busy.
"""
    (event,) = build_bundle([("paste.txt", said.encode())], NOW).objects(kinds.EVENT)
    assert event["message"].endswith("Output: mount: /dev/longhorn/pvc-1 already mounted or mount point busy.")


def test_a_log_without_a_zone_is_later_than_what_happened_days_before() -> None:
    born = "apiVersion: v1\nkind: Service\nmetadata:\n  name: web\n  creationTimestamp: '2026-01-12T14:51:22Z'\n"
    said = "\n$ kubectl logs deploy/web\n2026/01/14 10:01:01 [error] 33#33: broken header\n"
    assert build_bundle([("paste.txt", (born + said).encode())], NOW).captured_at == datetime(
        2026, 1, 14, 10, 1, 1, tzinfo=UTC
    )


def test_that_there_are_none_is_known() -> None:
    bundle = build_bundle(
        [("paste.txt", f"$ kubectl get pvc\nNo resources found in shop namespace.\n{MEMORY}".encode())], NOW
    )
    assert bundle.was_collected(kinds.PERSISTENT_VOLUME_CLAIM)
    assert not bundle.objects(kinds.PERSISTENT_VOLUME_CLAIM)


@pytest.mark.parametrize("text", ["", "\n\n", "$ ls -l\ntotal 0\n"])
def test_what_nothing_can_be_made_of_is_refused(text: str) -> None:
    with pytest.raises(BundleError, match="contains no kubectl output or logs"):
        build_bundle([("paste.txt", text.encode())], NOW)


PIECES = [*MEMORY.splitlines()[::3], "```", "$ kubectl logs x", "kind: List", "{", "NAME  READY  STATUS  RESTARTS", ""]


@settings(max_examples=60, deadline=None)
@given(st.lists(st.one_of(st.sampled_from(PIECES), st.text(max_size=40)), max_size=60))
def test_whatever_is_pasted_is_told_or_refused(lines: list[str]) -> None:
    content = "\n".join(lines).encode("utf-8", "replace")
    try:
        bundle = build_bundle([("paste.txt", content)], NOW)
    except BundleError:
        return
    assert diagnose_bundle(bundle).verdict in Verdict


def test_a_description_without_its_head_is_of_whom_the_command_names() -> None:
    head, _, rest = MEMORY.partition("Containers:")
    name = next(line.split()[1] for line in head.splitlines() if line.startswith("Name:"))
    cut = f"$ kubectl -n shop describe pod {name}\n[...]\nContainers:{rest}"
    assert found(cut).cause is found(MEMORY).cause is Cause.MEMORY_LIMIT_TOO_LOW


def test_where_there_is_one_node_all_pods_are_there() -> None:
    nodes = "$ kubectl get nodes\nNAME   STATUS   ROLES    AGE    VERSION\nlime   Ready    <none>   143d   v1.32.9\n"
    listed = "$ kubectl get pods\nNAME    READY   STATUS    RESTARTS   AGE\nweb-0   1/1     Running   0          3d\n"
    (pod,) = build_bundle([("paste.txt", f"{nodes}\n{listed}".encode())], NOW).objects(kinds.POD)
    assert pod["spec"]["nodeName"] == "lime"


def test_a_log_without_a_zone_tells_the_day_where_nothing_else_does() -> None:
    bundle = build_bundle([("paste.txt", b"2026-06-02 07:41:19.208 [ERROR] main: no route\n" * 3)], NOW)
    assert bundle.captured_at == datetime(2026, 6, 2, 7, 41, 19, tzinfo=UTC)


def test_the_end_of_a_description_does_not_hide_what_a_table_says_of_a_pod() -> None:
    text = """$ kubectl get po -n shop
NAME                   READY   STATUS             RESTARTS        AGE
web-7c9f6d58b7-hv2lx   0/1     CrashLoopBackOff   152 (3m6s ago)  13h

$ kubectl describe po -n shop web-7c9f6d58b7-hv2lx | tail -5
Volumes:
  data:
    Type:       PersistentVolumeClaim (a reference to a PersistentVolumeClaim in the same namespace)
    ClaimName:  web-data
Events:         <none>
"""
    top = found(text)
    assert (top.cause, str(top.object)) == (Cause.CRASH_LOOP, "Deployment/shop/web")
