"""A Go program that is throttled, for it runs more threads at once than its limit has cores."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest

from incident_agents._diagnosis.engine import build_case
from incident_commander._compat.detectors.go_threads import Threads, find_excess_threads
from incident_commander._facts.kube import pods
from incident_commander.api import kinds
from tests.unit.agents.diagnosis.analysers.performance.test_cpu import throttled
from tests.unit.agents.diagnosis.builders import NOW, incident, log, node

KLOG = "I0303 11:58:02.130000       1 main.go:63] serving"


def on_node(cores: int, line: str, variable: dict[str, Any] | None) -> Threads | None:
    held, machine = throttled(0.8, 0.49), node()
    machine["status"]["capacity"] = {"cpu": str(cores)}
    slow = held.list_objects(kinds.POD)[0]
    slow["spec"]["containers"][0]["env"] = [{"name": "GOMAXPROCS", **variable}] if variable else []
    held = replace(held, objects={**held.objects, kinds.NODE.resource: [machine]}, logs=(log(slow, line),))
    case = build_case(held, incident("CPUThrottlingHigh"), NOW)
    return find_excess_threads(case, slow, next(iter(pods.containers(slow))), Decimal("0.5"))


@pytest.mark.parametrize(
    ("line", "variable"),
    [
        ("INFO started GOMAXPROCS=64", None),
        ("INFO started", {"value": "64"}),
        (KLOG, None),
        ("built by go1.24.2", None),
    ],
)
def test_a_throttled_go_program_on_a_large_node_is_told_to_set_gomaxprocs(line: str, variable: Any) -> None:
    threads = on_node(64, line, variable)
    assert "64" in threads.description
    assert "GOMAXPROCS=1 " in threads.remedy


@pytest.mark.parametrize(
    ("cores", "line", "variable"),
    [
        (2, KLOG, None),
        (64, "INFO started", None),
        (64, f"{KLOG}, built by go1.25.1", None),
        (64, f"{KLOG}; maxprocs: Updating GOMAXPROCS=1: using minimum allowed GOMAXPROCS", None),
        (64, KLOG, {"valueFrom": {"resourceFieldRef": {"resource": "limits.cpu"}}}),
    ],
    ids=["small node", "no Go", "new Go", "automaxprocs", "by the limit"],
)
def test_nothing_is_said_of_threads_that_fit_the_limit_or_of_other_programs(
    cores: int, line: str, variable: Any
) -> None:
    assert on_node(cores, line, variable) is None
