"""Start-up loads only what a command needs, and can be interrupted without a traceback."""

from __future__ import annotations

import subprocess
import sys

import pytest

from incident_commander.cli import apps, main


def imported_by(module: str) -> set[str]:
    code = f"import sys, {module}; print(*sys.modules)"
    return set(subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split())


def test_the_entry_point_imports_nothing_that_takes_time() -> None:
    assert not {"typer", "rich", "pydantic", "asyncio"} & imported_by("incident_commander.cli.main")


def test_a_bundle_is_diagnosed_without_what_only_a_network_needs() -> None:
    assert not {"aiohttp", "kubernetes", "structlog"} & imported_by("incident_commander.cli.diagnose.work")


def run_after_tuning(code: str) -> str:
    code = f"import sys, incident_commander.cli.main as main; main._tune_interpreter(); {code}"
    return subprocess.check_output([sys.executable, "-c", code], text=True)


@pytest.mark.parametrize(
    ("modules", "unwanted"),
    [
        ("cli.work.show, incident_commander.cli.work.report", {"numpy", "structlog", "kopf", "incident_agents"}),
        ("runtime.components, incident_agents.assembly", {"incident_commander.coordinator.gather"}),
    ],
)
def test_commands_do_not_import_unused_libraries(modules: str, unwanted: set[str]) -> None:
    code = f"import incident_commander.{modules}, incident_commander.adapters.kubernetes.cluster; print(*sys.modules)"
    clients = {"kubernetes.config", "kubernetes.aio.dynamic", "requests", "boto3", "fastapi"}
    assert not (unwanted | clients) & set(run_after_tuning(code).split())


def test_a_deferred_package_still_has_all_its_names() -> None:
    code = "from kubernetes import config, aio; print(config.load_kube_config.__name__, aio.watch.Watch.__name__)"
    assert run_after_tuning(code) == "load_kube_config Watch\n"


def test_only_the_first_garbage_collection_is_postponed() -> None:
    code = (
        "import gc; main._tune_interpreter(); print(gc.get_threshold()[0]); gc.collect(); print(gc.get_threshold()[0])"
    )
    first, later = map(int, run_after_tuning(code).split())
    assert later < 10_000 < first


def test_an_interruption_before_the_command_runs_is_quiet(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted() -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(main, "_tune_interpreter", lambda: None)
    monkeypatch.setattr(apps, "full_app", interrupted)
    with pytest.raises(SystemExit) as left:
        main.main()
    assert left.value.code == 130
