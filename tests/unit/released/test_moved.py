"""What was written against an earlier release imports as it did, and gets today's classes."""

import importlib
import importlib.util
import subprocess
import sys
from pathlib import Path
from unittest.mock import patch

import pytest

from incident_commander.moved import MOVED

RELEASED = (Path(__file__).parent / "modules.txt").read_text(encoding="utf-8").splitlines()
SUPPORTED = (Path(__file__).parent / "supported_modules.txt").read_text(encoding="utf-8").splitlines()


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
@pytest.mark.parametrize("module", RELEASED)
def test_every_module_of_a_release_can_be_imported(module: str) -> None:
    importlib.import_module(module)


def test_an_old_path_gives_the_module_of_the_new_one_and_says_so() -> None:
    sys.modules.pop("incident_commander.intake.lane", None)
    with pytest.warns(DeprecationWarning, match=r"lane is incident_commander\.intake\.correlation_key now"):
        old = importlib.import_module("incident_commander.intake.lane")
    new = importlib.import_module("incident_commander.intake.correlation_key")
    assert old is new
    assert new.__spec__ is not None
    assert new.__spec__.name == "incident_commander._facts.intake.correlation_key"


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_what_is_below_a_moved_package_is_no_second_copy() -> None:
    old = importlib.import_module("incident_commander.rehearsal.controllers.jobs")
    assert old is importlib.import_module("incident_rehearsal.controllers.jobs")


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_metrics_are_understood_after_an_import_by_an_old_path() -> None:
    sys.modules.pop("incident_agents.diagnosis.recordings.requests", None)
    importlib.import_module("incident_agents.diagnosis.recordings.requests")
    exporters = importlib.import_module("incident_agents.diagnosis.metrics.exporters")
    assert exporters.readings({}, lambda labels: "") == ([], frozenset())
    assert exporters.requests is exporters.iter_request_readings


@pytest.mark.parametrize(
    ("module", "name"),
    [
        ("incident_commander.adapters.kubernetes", "KubernetesCluster"),
        ("incident_commander.adapters.prometheus", "PrometheusMetrics"),
        ("incident_commander.adapters.telemetry", "PrometheusTelemetry"),
        ("incident_agents.diagnosis.analysers.scheduling", "analyse"),
    ],
)
def test_a_package_in_the_place_of_a_module_has_its_names(module: str, name: str) -> None:
    assert callable(getattr(importlib.import_module(module), name))


def test_no_module_hides_behind_an_old_path() -> None:
    assert [new for new in MOVED.values() if new in MOVED] == []


def test_an_old_path_may_be_the_first_that_a_program_imports() -> None:
    program = (
        "from incident_agents.roster import Roster as A; from incident_agents.signers import Roster as B; assert A is B"
    )
    subprocess.run([sys.executable, "-W", "error::ImportWarning", "-c", program], check=True)


def test_every_module_of_a_release_can_be_imported_from_its_package() -> None:
    """A new process is needed, because a dotted import would hide a failure of this form."""
    statements = ("from {} import {}".format(*module.rsplit(".", 1)) for module in RELEASED if "." in module)
    subprocess.run([sys.executable, "-W", "ignore", "-"], input="\n".join(statements), text=True, check=True)


@pytest.mark.parametrize("form", ["import {0}.{1}; {0}.{1}", "from {0} import {1}"])
def test_a_supported_path_imports_without_a_warning(form: str) -> None:
    statements = (form.format(*module.rsplit(".", 1)) for module in SUPPORTED if "." in module)
    subprocess.run([sys.executable, "-W", "error", "-"], input="\n".join(statements), text=True, check=True)


def test_the_simulator_may_be_the_first_package_that_a_program_imports() -> None:
    subprocess.run([sys.executable, "-W", "error", "-c", "import incident_rehearsal.clock"], check=True)


def test_a_split_package_lists_and_exports_the_names_of_its_successor() -> None:
    names: dict[str, object] = {}
    exec("from incident_commander.evidence.logs import *; from incident_agents.diagnosis.analysers import *", names)
    assert {"summarise", "ALL"} <= names.keys()
    assert "ALL" in dir(importlib.import_module("incident_agents.diagnosis.analysers"))


def test_patching_a_split_package_patches_its_successor_and_is_undone() -> None:
    successor = importlib.import_module("incident_agents._diagnosis.analysers")
    original = successor.ALL
    with patch("incident_agents.diagnosis.analysers.ALL", {}):
        assert successor.ALL == {}
    assert successor.ALL is original


def test_a_module_that_never_existed_is_not_found_below_a_moved_package() -> None:
    assert importlib.util.find_spec("incident_commander.guards.typo") is None
