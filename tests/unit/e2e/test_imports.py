"""The e2e harness has no import cycles, including imports for type checking and inside functions."""

import ast
from collections.abc import Iterator
from graphlib import TopologicalSorter
from pathlib import Path

HARNESS = Path(__file__).resolve().parents[3] / "e2e" / "harness"


def list_imports(file: Path) -> Iterator[str]:
    for node in ast.walk(ast.parse(file.read_text())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            assert not node.level, f"{file.name}: use absolute imports"
            yield str(node.module)
            yield from (f"{node.module}.{alias.name}" for alias in node.names)


def test_the_harness_has_no_import_cycles() -> None:
    graph = {f"e2e.harness.{file.stem}": set(list_imports(file)) for file in HARNESS.glob("*.py")}
    assert "e2e.harness.stage" in graph["e2e.harness.suite"]
    TopologicalSorter(graph).prepare()  # raises CycleError, which names the modules
