"""What a node says of itself: every known error is told by its example, and found wherever it stands."""

import re
from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH
from incident_agents._diagnosis.node_faults.node_signatures import (
    format_node_remedy,
    load_node_errors,
    match_node_error,
)
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Series
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    event,
    log,
    merged,
    meta,
    node,
    pod,
    template,
    waiting,
)
from tests.unit.agents.diagnosis.shop import shop

FULL = "nf_conntrack: nf_conntrack: table full, dropping packet"
LATE = 'Get "http://orders:8080/": dial tcp 10.96.0.2:8080: i/o timeout'


def test_an_example_tells_of_its_error_and_a_line_about_the_same_subject_does_not() -> None:
    heard = {error.name: match_node_error(error.example) for error in load_node_errors()}
    assert {name: error.name if error else "" for name, error in heard.items()} == {name: name for name in heard}
    assert [error.name for error in load_node_errors() if match_node_error(error.unlike)] == []


def test_an_advice_is_not_cut_where_it_is_shown() -> None:
    node = "ip-10-12-130-241.eu-central-1.compute.internal"
    assert [error.name for error in load_node_errors() if len(format_node_remedy(error, node)) > MAX_FACT_LENGTH] == []


def test_a_command_for_a_node_that_nobody_names_has_a_placeholder_and_no_prose() -> None:
    remedies = [format_node_remedy(error, "") for error in load_node_errors()]
    assert [one for one in remedies if re.search(r"(kubectl( [a-z]+){1,2} |:)that node|\{(node|NODE)\}", one)] == []
    assert any("kubectl drain NODE" in one for one in remedies)


@pytest.mark.parametrize(
    ("name", "line"),
    [
        ("dmesg.node-b", f"[Tue Mar  3 11:58:01 2026] {FULL}"),
        ("kernel", f"Mar 03 11:58:01 node-b kernel: {FULL}"),
    ],
)
def test_what_somebody_saved_of_a_node_explains_who_suffers_there(name: str, line: str) -> None:
    made = shop()
    made.logs = [log(made.pods["web"], *["up"] * 5, *[LATE] * 12, container="web")]
    top = made.diagnose(notes=[Note(name, (line,) * 3)]).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.RESOURCE_LIMIT_REACHED, "Node/node-b")
    assert "node-b" in top.facts["remedy"]


def test_what_a_kernel_said_last_month_is_over() -> None:
    note = Note("dmesg.node-b", (f"[Tue Feb  3 11:58:01 2026] {FULL}",) * 3)
    assert shop().diagnose(notes=[note]).hypotheses[0].cause is Cause.UNKNOWN


def test_what_nobody_suffers_from_is_a_suspicion() -> None:
    made = shop()
    made.more.append(event(made.nodes[0], "TaskHung", "INFO: task mysqld:2113 blocked for more than 120 seconds."))
    found = [h for h in made.diagnose().hypotheses if h.cause is Cause.NODE_FAULTY]
    assert [h.confidence < CONFIDENCE_THRESHOLD for h in found] == [True]


def figure(name: str, **values: float) -> dict[str, list[Series]]:
    """The latest value of each node, by its name with an underscore."""
    return {
        name: [
            Series({"instance": f"{node.replace('_', '-')}:9100"}, ((1.0, value),)) for node, value in values.items()
        ]
    }


@pytest.mark.parametrize(
    ("series", "cause"),
    [
        (figure("node_timex_sync_status", node_a=1, node_b=0), Cause.NODE_CLOCK_SKEWED),
        (figure("node_timex_offset_seconds", node_a=0.001, node_b=-47), Cause.NODE_CLOCK_SKEWED),
        (
            figure("node_nf_conntrack_entries", node_a=900, node_b=131000)
            | figure("node_nf_conntrack_entries_limit", node_a=131072, node_b=131072),
            Cause.RESOURCE_LIMIT_REACHED,
        ),
    ],
)
def test_figures_show_what_ails_a_node(series: dict[str, list[Series]], cause: Cause) -> None:
    found = [h for h in shop().diagnose(series=series).hypotheses if h.cause is cause]
    assert [str(h.object) for h in found] == ["Node/node-b"]


def test_a_node_that_takes_all_its_sandboxes_down_is_the_cause_and_not_its_programs() -> None:
    made = shop()
    for who in ("extra", "other"):
        made.add(who, {"name": who, "image": "registry.example.com/x:1"}, 80, on="node-b")
    again = "Pod sandbox changed, it will be killed and re-created."
    there = ("orders", "extra", "other")
    made.restarts("orders")
    made.more += [event(made.pods[who], "SandboxChanged", again, kind="Normal", count=9) for who in there]
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object), "SystemdCgroup" in top.facts["remedy"]) == (
        Cause.NODE_FAULTY,
        "Node/node-b",
        True,
    )
    made.more[-1]["count"] = 1  # as after a restart of the machine
    assert made.diagnose().hypotheses[0].cause is not Cause.NODE_FAULTY


def test_a_machine_may_call_itself_by_a_shorter_name() -> None:
    made = shop()
    made.nodes = [node("ip-10-0-1-7.eu-west-1.compute.internal"), node("10.0.1.8")]
    for who, at in zip(("orders", "web"), made.nodes, strict=True):
        made.pods[who]["spec"]["nodeName"] = at["metadata"]["name"]
        made.restarts(who)
    full = "kernel: nf_conntrack: nf_conntrack: table full, dropping packet"
    found = made.diagnose(notes=[Note("saved", (f"ip-10-0-1-7 {full}", f"[root@10-0-1-8 ~]# dmesg: {full}"))])
    named = {str(h.object) for h in found.hypotheses if h.cause is Cause.RESOURCE_LIMIT_REACHED}
    assert named == {"Node/ip-10-0-1-7.eu-west-1.compute.internal", "Node/10.0.1.8"}


def test_a_limit_that_ends_programs_of_several_workloads_is_that_of_their_node() -> None:
    made = shop()
    for who in ("orders", "extra"):
        if who == "extra":
            made.add(who, container(who), 80, on="node-b")
        made.pods[who]["status"]["containerStatuses"] = [crash_looping(who)]
        line = "FATAL System limit for number of file watchers reached, watch '/app'"
        made.logs.append(log(made.pods[who], line, container=who, previous=True))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.RESOURCE_LIMIT_REACHED, "Node/node-b")


def test_a_clock_that_was_set_back_explains_who_is_not_known_any_more() -> None:
    made = shop()
    made.nodes.append(merged(node("cp-1"), {"metadata": {"labels": {"node-role.kubernetes.io/control-plane": ""}}}))
    made.pods["web"]["status"]["containerStatuses"] = [crash_looping("web")]
    made.logs.append(log(made.pods["web"], "FATAL cannot list pods: Unauthorized", container="web", previous=True))
    saved = Note("journal-cp-1", ("cp-1 chronyd[702]: System clock was stepped by -172797.418201 seconds",))
    top = made.diagnose(notes=[saved]).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NODE_CLOCK_SKEWED, "Node/cp-1")
    assert "delete the pods" in top.facts["remedy"]


def test_a_runtime_that_can_make_no_sandbox_tells_of_its_nodes_disk() -> None:
    made = shop()
    made.pods["orders"]["status"] |= {
        "phase": "Pending",
        "containerStatuses": [waiting("ContainerCreating", name="orders")],
    }
    said = "Failed to create pod sandbox: mkdir /var/lib/containerd/snapshots/new-1: read-only file system"
    made.more.append(event(made.pods["orders"], "FailedCreatePodSandBox", said, count=9))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NODE_FAULTY, "Node/node-b")


def test_a_node_that_can_unpack_no_image_is_the_matter_and_not_the_registry() -> None:
    made = shop()
    made.restarts("orders", waiting={"reason": "ImagePullBackOff", "message": "Back-off pulling image"})
    said = (
        'Failed to pull image "hub.example/orders:1": failed to prepare extraction snapshot "extract-1 sha256:2":'
        ' failed to create snapshot: missing parent "k8s.io/6/sha256:8c0d" bucket: not found'
    )
    made.more.append(event(made.pods["orders"], "Failed", said))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NODE_FAULTY, "Node/node-b")


def test_what_was_saved_on_a_node_that_nobody_names_is_told() -> None:
    said = Note("pasted", ("kernel: nf_conntrack: nf_conntrack: table full, dropping packet",))
    top = diagnose(replace(shop().evidence(notes=[said]), objects={}), None, NOW).hypotheses[0]
    assert (top.cause, top.object, top.facts["resource"]) == (Cause.RESOURCE_LIMIT_REACHED, None, "connections")
    assert "on that node" in top.facts["remedy"]


def test_what_a_node_says_of_one_trouble_is_told_together() -> None:
    lines = ("Buffer I/O error on dev vdb1, logical block 7", "EXT4-fs (vdb1): Remounting filesystem read-only")
    found = shop().diagnose(notes=[Note("dmesg.node-b", lines * 2)]).hypotheses[0]
    assert all(words in found.summary for words in ("a failing disk", "read-only"))
    assert "replace the disk" in found.facts["remedy"]


def test_a_kubelet_that_cannot_write_its_own_folder_tells_of_its_node() -> None:
    error = match_node_error(
        "error making pod data directories: mkdir /var/lib/kubelet/pods/0a1b: read-only file system"
    )
    assert error is not None
    assert error.name == "DiskReadOnly"


@pytest.mark.parametrize(("failing", "blamed"), [(2, "DaemonSet/shop/rules"), (1, "Node/node-a")])
def test_what_a_daemon_fails_at_on_every_node_is_a_matter_of_the_daemon(failing: int, blamed: str) -> None:
    made = shop()
    daemon = {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": meta("rules"),
        "spec": {"template": template("rules")},
    }
    own = [pod(daemon, name, nodeName=name, hostNetwork=True) for name in ("node-a", "node-b")]
    made.more += [daemon, *own]
    refused = 'E0303 11:59:00.1 1 proxier.go:1] "Failed to execute iptables-restore" err="exit status 1"'
    made.logs += [log(one, *[refused if n < failing else "rules written"] * 3) for n, one in enumerate(own)]
    assert str(made.diagnose().hypotheses[0].object) == blamed
