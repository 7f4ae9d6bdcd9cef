"""Start-up loads only what a command needs, and can be interrupted without a traceback."""

import asyncio
import json
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
import typer
from aiohttp import test_utils, web

from incident_commander._cli import apps, main
from incident_commander.api.incident import Incident
from tests.unit.cli.stage import incident


def imported_by(module: str) -> set[str]:
    code = f"import sys, {module}; print(*sys.modules)"
    return set(subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split())


def test_the_entry_point_imports_nothing_that_takes_time() -> None:
    assert not {"typer", "rich", "pydantic", "asyncio"} & imported_by("incident_commander._cli.main")


def test_a_bundle_is_diagnosed_without_what_only_a_network_needs() -> None:
    assert not {"aiohttp", "kubernetes", "structlog"} & imported_by("incident_commander._cli.diagnose.work")


def run_after_tuning(code: str) -> str:
    code = f"import sys, incident_commander._cli.main as main; main._tune_interpreter(); {code}"
    return subprocess.check_output([sys.executable, "-c", code], text=True)


@pytest.mark.parametrize(
    ("modules", "unwanted"),
    [
        ("_cli.work.show, incident_commander._cli.work.report", {"numpy", "structlog", "kopf", "incident_agents"}),
        (
            "_processes.runtime.components, incident_agents._voters.assembly",
            {"incident_commander._processes.coordinator.gather"},
        ),
    ],
)
def test_commands_do_not_import_unused_libraries(modules: str, unwanted: set[str]) -> None:
    code = f"import incident_commander.{modules}, incident_commander._adapters.kubernetes.cluster; print(*sys.modules)"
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


async def run_plugin(folder: Path, incidents: Sequence[Incident], *arguments: str) -> tuple[str, set[str]]:
    """Run the plugin in a new process against a stub API server. Return its output and the modules that it loaded."""

    async def respond(request: web.Request) -> web.Response:
        stored = [item.to_json() for item in incidents]
        if "/incidents/" in request.path:
            return web.json_response(stored[0])
        if "/configmaps/" in request.path:
            return web.json_response({"kind": "Status", "reason": "NotFound"}, status=404)
        return web.json_response({"metadata": {}, "items": stored if request.path.endswith("/incidents") else []})

    code = (
        "import atexit, sys, incident_commander._cli.main as main;"
        "atexit.register(lambda: print(*sys.modules, file=sys.stderr)); main.plugin()"
    )
    async with test_utils.RawTestServer(respond) as api_server:
        kubeconfig = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "namespace": "shop"}}],
            "clusters": [{"name": "test", "cluster": {"server": str(api_server.make_url(""))}}],
        }
        (folder / "kubeconfig").write_text(json.dumps(kubeconfig))
        command = [sys.executable, "-c", code, *arguments, f"--kubeconfig={folder / 'kubeconfig'}"]
        result = await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True, check=True)
    return result.stdout, {name.removeprefix("incident_commander.") for name in result.stderr.split()}


UNUSED_BY_SHOW = {
    *("numpy", "structlog", "incident_agents", "_fixes.actions.catalogue", "_adapters.memory", "_fixes.guards.gather"),
    *("_facts.metrics.namespace_queries", "_fixes.planning.symptoms", "_reporting.views.base"),
}
UNUSED_BY_LIST = UNUSED_BY_SHOW | {
    "cryptography",
    "_cli.render.incident",
    "_facts.snapshot.evidence",
    "_fixes.guards.guard",
}


@pytest.mark.parametrize(
    ("arguments", "count", "expected", "unwanted"),
    [
        ("list", 0, "No Incidents", UNUSED_BY_LIST | {"api.incident"}),
        ("list", 1, "web-crash", UNUSED_BY_LIST),
        ("show web-crash", 1, "Next:", UNUSED_BY_SHOW),
    ],
    ids=["empty list", "list", "show"],
)
async def test_list_and_show_do_not_import_unused_modules(
    tmp_path: Path, arguments: str, count: int, expected: str, unwanted: set[str]
) -> None:
    output, modules = await run_plugin(tmp_path, [incident()] * count, *arguments.split())
    assert expected in output
    assert "_cli.work.session" in modules
    assert not unwanted & modules


def list_commands(app: typer.Typer) -> set[str]:
    group: Any = typer.main.get_command(app)
    return set(group.commands)


def test_every_command_is_built_without_the_other_groups() -> None:
    names = list_commands(apps.full_app())
    for name in names:
        assert {name} <= list_commands(apps.select_command(apps.full_app(), name)) < names


@pytest.mark.parametrize("argument", ["", "--help", "lsit", "list_", "reset"])
def test_any_other_argument_keeps_all_commands(argument: str) -> None:
    assert list_commands(apps.select_command(apps.full_app(), argument)) == list_commands(apps.full_app())
