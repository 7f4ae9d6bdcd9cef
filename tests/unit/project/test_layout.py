"""The layout rules of docs/developing.md."""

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
