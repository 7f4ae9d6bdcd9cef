"""What people read of some captured outages, stored as text.

``python -m tests.unit.cli.diagnose.screens`` writes it again: what a change of the code alters shows in its diff.
"""

import contextlib
import tempfile
from pathlib import Path

from e2e.captures.bundles import unpack
from tests.unit.cli.diagnose.test_diagnose import run

SCREENS = Path(__file__).with_name("screens")
NAMES = ("memory-limit", "missing-config", "pod-quota", "rollout-paused", "scaled-to-zero", "selects-nothing")


def screen(name: str) -> str:
    """The output of ``diagnose`` for a captured fixture."""
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        unpack(name, Path(name))
        return run("bundle", name).stdout


if __name__ == "__main__":
    SCREENS.mkdir(exist_ok=True)
    for name in NAMES:
        (SCREENS / f"{name}.txt").write_text(screen(name), encoding="utf-8")
