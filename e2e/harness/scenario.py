"""Scenario metadata and discovery."""

import importlib
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType

from e2e.harness.manifests import ROOT
from e2e.harness.waiting import Failure

FOLDER = ROOT / "e2e" / "scenarios"


@dataclass(frozen=True)
class Scenario:
    """A directory in ``scenarios`` with ``scenario.py`` and an optional ``policy.yaml``.

    ``letter`` labels it in reports. ``core`` ones run before a release. ``alone`` ones disturb others and run last.
    ``messages`` enables notifications. ``outage_image`` requires the image with PostgreSQL and Python. ``local``
    requires the local cluster's fake nodes, loop devices or node processes. ``about_nodes`` Incidents target fake nodes
    and are therefore in the operator's namespace. ``addons`` are extra add-ons for the local cluster.
    ``rollback`` is the declaration on the scenario's namespace.
    """

    name: str
    letter: str
    title: str
    alone: bool
    core: bool
    local: bool
    about_nodes: bool
    outage_image: bool
    messages: bool
    folder: Path
    addons: tuple[str, ...] = ()
    rollback: str | None = "safe"


def find(names: list[str], *, everything: bool = False) -> list[Scenario]:
    """Return the named scenarios; without names, the core or ``everything``.

    Raises ``Failure`` for an unknown name.
    """
    known = {path.parent.name.replace("_", "-"): path.parent for path in sorted(FOLDER.glob("*/scenario.py"))}
    wanted = [name.replace("_", "-") for name in names] or list(known)
    if unknown := [name for name in wanted if name not in known]:
        raise Failure(f"no scenario {', '.join(unknown)}; there are: {', '.join(known)}")
    scenarios = [_load(name, known[name]) for name in wanted]
    if not names and not everything:
        scenarios = [scenario for scenario in scenarios if scenario.core]
    return sorted(scenarios, key=lambda s: (s.alone, s.letter, s.name))


def import_script(folder: Path) -> ModuleType:
    """Import a scenario's ``scenario.py``, which defines ``async def play(stage)``."""
    return importlib.import_module(f"e2e.scenarios.{folder.name}.scenario")


def _load(name: str, folder: Path) -> Scenario:
    module = import_script(folder)
    title = (module.__doc__ or "").strip().splitlines()[0].rstrip(".")
    alone, core = getattr(module, "ALONE", False), getattr(module, "CORE", False)
    outage, messages = getattr(module, "OUTAGE_IMAGE", False), getattr(module, "MESSAGES", False)
    about_nodes = getattr(module, "ABOUT_NODES", False)
    local = about_nodes or getattr(module, "LOCAL", False)
    addons = getattr(module, "ADDONS", ()) + (("fake-nodes",) if about_nodes else ())
    rollback = getattr(module, "ROLLBACK", "safe")
    return Scenario(
        name, module.LETTER, title, alone, core, local, about_nodes, outage, messages, folder, addons, rollback
    )
