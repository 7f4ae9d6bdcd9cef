"""Help teaches with examples, and does not wait for what it does not need."""

import subprocess
import sys

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app, plugin_app

PEOPLE = ["list", "show", "timeline", "verify", "trigger", "approve", "reject", "undo", "keygen"]
WITHOUT_INCIDENTS = ["diagnose", "doctor", "bundle"]


@pytest.mark.parametrize(
    "command", [*([c] for c in PEOPLE), ["breaker", "status"], ["breaker", "reset"], ["demo"], ["diagnose"], ["bundle"]]
)
def test_each_command_shows_an_example_that_starts_as_it_is_called(command: list[str]) -> None:
    result = CliRunner(env={"COLUMNS": "80"}).invoke(full_app(), [*command, "--help"])
    assert result.exit_code == 0
    examples = result.stdout.split("Example", 1)[1]
    assert any(f"{program} {' '.join(command)}" in examples for program in ("kubectl incident", "incident-commander"))


def test_help_tells_how_a_bundle_is_made_by_hand() -> None:
    shown = CliRunner(env={"COLUMNS": "80"}).invoke(full_app(), ["bundle", "--help"]).stdout
    assert "> outage/objects/all.yaml" in shown
    assert "> outage/logs/shop/web-1/web.log" in shown


def test_commands_are_grouped_by_task_with_the_emergency_stop_first() -> None:
    for app in (full_app(), plugin_app()):
        shown = CliRunner().invoke(app, ["-h"]).stdout
        titles = [line for line in shown.splitlines() if line.endswith(":") and not line.startswith(" ")]
        assert titles[:3] == ["Options:", "Emergency stop:", "Respond to an Incident:"]
        assert "Other commands:" not in titles, "add the new command to SECTIONS in cli/_help.py"
        assert "..." not in shown.partition("Options:")[2]


def test_the_exit_codes_are_documented() -> None:
    for app in (full_app(), plugin_app()):
        assert "5  the API server is unavailable" in CliRunner().invoke(app, ["-h"]).stdout


def test_the_plugin_has_the_commands_of_people_and_no_processes() -> None:
    shown = CliRunner().invoke(plugin_app(), ["-h"]).stdout
    assert all(f"  {command} " in shown for command in (*PEOPLE, *WITHOUT_INCIDENTS))
    assert "executor" not in shown


def test_help_of_the_plugin_loads_neither_models_nor_clients() -> None:
    code = (
        "import sys; from typer.testing import CliRunner; from incident_commander._cli.apps import plugin_app;"
        "assert CliRunner().invoke(plugin_app(), ['-h']).exit_code == 0;"
        "print([m for m in ('pydantic', 'kubernetes', 'kopf', 'numpy', 'cryptography') if m in sys.modules])"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"


@pytest.mark.parametrize("words", [(), ("diagnose",), ("doctor",), ("agent",)])
def test_no_help_of_the_whole_program_loads_what_only_work_needs(words: tuple[str, ...]) -> None:
    heavy = ("cryptography", "kopf", "yaml", "incident_commander.api.meta", "incident_agents")
    code = (
        "import sys; from typer.testing import CliRunner; from incident_commander._cli.apps import full_app;"
        f"assert CliRunner().invoke(full_app(), [*{words!r}, '-h']).exit_code == 0;"
        f"print([m for m in {heavy!r} if m in sys.modules])"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"
