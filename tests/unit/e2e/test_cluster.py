"""A suite replaces a local cluster that died, and reuses one that runs."""

import os
from pathlib import Path

import pytest

from e2e.cluster.parts import layout, processes
from e2e.harness import cluster


@pytest.mark.parametrize(("is_running", "expected"), [(False, ["down", "up"]), (True, ["up"])])
async def test_only_a_cluster_without_processes_is_replaced(tmp_path, monkeypatch, is_running, expected):
    state, commands = tmp_path / "state", []
    state.mkdir()
    started = processes._start_time(os.getpid()) if is_running else "0"
    (state / "etcd.pid").write_text(f"{os.getpid()} {started}")

    async def stream(program, *_, seconds):
        commands.append(Path(program).name)
        if commands[-1] == "down":
            state.rename(tmp_path / "removed")
        return 0

    monkeypatch.setenv("KUBECONFIG", "")
    monkeypatch.setattr(layout, "STATE", state)
    monkeypatch.setattr(processes, "PID_FOLDER", state)
    monkeypatch.setattr(cluster, "stream", stream)
    result = await cluster.bring_up(lambda _: None)
    assert (commands, result.ours) == (expected, not is_running)
