"""Saved output of tools on nodes."""

from incident_agents._diagnosis.node_faults.node_notes import with_nodes
from incident_commander._facts.snapshot.evidence import Note
from tests.unit.agents.diagnosis.builders import node

NODES = {name: node(name) for name in ("node-a", "node-b")}


def places(name: str, *lines: str) -> list[str]:
    return [found["metadata"]["name"] for found, _ in with_nodes(Note(name, lines), NODES)]


def test_a_line_is_of_the_node_that_the_file_or_a_line_above_names() -> None:
    assert places("dmesg-node-b", "oom", "[root@node-a ~]# ps", "chrome <defunct>") == ["node-b", "node-a", "node-a"]
    assert places("dmesg", "oom") == []
