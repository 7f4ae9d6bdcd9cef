"""The layout rules of docs/developing.md."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


def find_single_module_packages(root: Path) -> list[str]:
    """Return the packages under a directory that have no submodule and no data file."""
    return sorted(
        init.parent.relative_to(root).as_posix()
        for init in root.rglob("__init__.py")
        if not any(path != init and path.is_file() and path.suffix != ".pyc" for path in init.parent.rglob("*"))
    )


@pytest.mark.parametrize("source", ["operator", "agents", "rehearsal", "generators"])
def test_a_single_module_is_a_file(source):
    assert (ROOT / source).is_dir()
    assert find_single_module_packages(ROOT / source) == [], "move NAME/__init__.py to NAME.py"


def test_bytecode_does_not_justify_a_package(tmp_path):
    for name in (
        "alone/__init__.py",
        "alone/__pycache__/removed.cpython-311.pyc",
        "with_data/__init__.py",
        "with_data/table.toml",
        "with_module/__init__.py",
        "with_module/module.py",
        "stale/__pycache__/__init__.cpython-311.pyc",
    ):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    assert find_single_module_packages(tmp_path) == ["alone"]


@pytest.mark.parametrize("source", ["operator", "agents", "rehearsal"])
def test_only_a_layer_has_an_underscore(source):
    modules = [path.relative_to(ROOT / source) for path in (ROOT / source).rglob("*.py")]
    assert modules
    assert [path for path in modules if any(re.match("_[a-z]", part) for part in path.parts[2:])] == []


def test_only_the_api_and_the_released_top_level_modules_are_public():
    paths = [*ROOT.glob("*/incident_*/*.py"), *(path.parent for path in ROOT.glob("*/incident_*/*/__init__.py"))]
    public = {path.stem for path in paths if not path.name.startswith("_")}
    assert public == {"api", "errors", "log_level", "sdk", "settings"}
