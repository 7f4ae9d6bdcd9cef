"""A pytest plugin that splits the tests into suites, by their directory and the exceptions in ``suites.toml``.

Every test is in exactly one of ``SUITES``. ``quick`` has the unit tests that are not listed as slow, and the listed
simulations that are not marked ``slow``. ``simulation`` has the other simulations, and ``integration`` all remaining
tests. ``rest`` is those two together, and ``smoke`` is the part of them that runs on every submission.
"""

import tomllib
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest

SUITES = ("quick", "simulation", "integration")
_UNIT, _SIMULATION = "tests/unit/", "tests/simulation/"


@dataclass(frozen=True)
class Selection:
    """The rules of ``suites.toml``, keyed by node ID or by a directory with a trailing slash."""

    suites: Mapping[str, str]
    smoke: Mapping[str, bool]

    def includes(self, option: str, nodeid: str, *, is_marked_slow: bool = False) -> bool:
        """Return True if ``--suite=option`` runs a test."""
        suite = "simulation" if is_marked_slow and nodeid.startswith(_SIMULATION) else _look_up(nodeid, self.suites)
        if option == "smoke":
            return suite != "quick" and _look_up(nodeid, self.smoke)
        return suite != "quick" if option == "rest" else suite == option

    def may_include(self, option: str, path: str) -> bool:
        """Return False if ``--suite=option`` runs no test of a file or directory."""
        nodeids = [path, *(entry for entry in (*self.suites, *self.smoke) if entry.startswith(path))]
        return any(self.includes(option, nodeid, is_marked_slow=slow) for nodeid in nodeids for slow in (False, True))


@cache
def load_selection(root: Path) -> Selection:
    table = tomllib.loads((root / "tests/suites.toml").read_text(encoding="utf-8"))
    suites = {"tests/": "integration", _UNIT: "quick", _SIMULATION: "simulation"}
    suites |= {_SIMULATION + entry: "quick" for entry in table["simulation"]["quick"]}
    suites |= {_UNIT + entry: "integration" for entry in table["unit"]["slow"]}
    smoke = {f"tests/{entry}": key == "include" for key in ("include", "exclude") for entry in table["smoke"][key]}
    return Selection(suites, {"tests/": False} | smoke)


def _look_up[Value](nodeid: str, rules: Mapping[str, Value]) -> Value:
    """Return the most specific rule: that of the case, function, class, file or nearest directory."""
    entry = nodeid if nodeid in rules else nodeid.partition("[")[0]
    while entry not in rules:
        entry = entry.rpartition("::")[0] or entry.rstrip("/").rpartition("/")[0] + "/"
    return rules[entry]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", choices=[*SUITES, "rest", "smoke"], help="run only this suite, unless paths are given")


def _get_option(config: pytest.Config) -> str | None:
    return None if config.args_source is pytest.Config.ArgsSource.ARGS else config.getoption("suite")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Skip paths without tests of the suite, because every worker pays for collecting them."""
    if not (option := _get_option(config)) or config.rootpath / "tests" not in collection_path.parents:
        return None
    path = collection_path.relative_to(config.rootpath).as_posix() + ("/" if collection_path.is_dir() else "")
    return not load_selection(config.rootpath).may_include(option, path) or None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if option := _get_option(config):
        includes = load_selection(config.rootpath).includes
        items[:] = [i for i in items if includes(option, i.nodeid, is_marked_slow=bool(i.get_closest_marker("slow")))]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if _get_option(config) == "quick":
        terminalreporter.section("left to `make test-all`")
        terminalreporter.write_line("tests/functional  needs a Kubernetes API server, PostgreSQL and llama.cpp")
        terminalreporter.write_line("tests/chart       needs Helm and a Kubernetes API server")
        terminalreporter.write_line("tests/rules       needs promtool and amtool")
        terminalreporter.write_line("tests/simulation  all but the sample in tests/suites.toml")
        terminalreporter.write_line("tests/unit        only the slow tests in tests/suites.toml")
