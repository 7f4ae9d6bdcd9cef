"""Tests that share an API server run together, and it ends with them; programs are got while others run."""

import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests import programs, units
from tests.programs import wait

ROOT = Path(__file__).resolve().parents[2]
CONTRACT, ACTIONS, ALONE = (
    f"tests/functional/{name}.py::test"
    for name in ("contract/test_read", "actions/test_writes_are_accepted", "operator/test_killed")
)


def test_a_unit_is_a_file_a_group_of_files_or_one_simulation() -> None:
    assert units.unit_of(CONTRACT) == units.unit_of(ACTIONS) != units.unit_of(ALONE)
    assert units.unit_of("tests/unit/test_units.py::TestOne::test_two[3]") == "tests/unit/test_units.py"
    first, second = (f"tests/simulation/test_writes.py::test_one[{seed}]" for seed in (1, 2))
    assert units.unit_of(first) != units.unit_of(second)


def test_every_name_of_a_unit_is_there() -> None:
    assert [start for start in units._TOGETHER if not (ROOT / start.partition("::")[0]).exists()] == []


def test_what_a_unit_shares_is_made_once_and_ends_with_its_last_test(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(units, "_made", {})
    monkeypatch.setattr(units, "_ends", contextlib.ExitStack())
    lived: list[str] = []

    @contextlib.contextmanager
    def server() -> Iterator[object]:
        lived.append("begins")
        yield object()
        lived.append("ends")

    first, second, third = (SimpleNamespace(nodeid=nodeid) for nodeid in (CONTRACT, ACTIONS, ALONE))
    one = units.shared("server", server)
    units.pytest_runtest_teardown(first, second)
    assert units.shared("server", server) is one
    units.pytest_runtest_teardown(second, third)
    assert lived == ["begins", "ends"]
    assert units.shared("server", server) is not one
    units.pytest_runtest_teardown(third, None)
    assert lived == ["begins", "ends"] * 2


@pytest.mark.parametrize(("being_got", "last"), [(False, "tests/unit/a.py::t"), (True, CONTRACT)])
def test_what_needs_programs_comes_first_unless_they_are_still_being_got(being_got: bool, last: str) -> None:
    items = [SimpleNamespace(nodeid=nodeid) for nodeid in ("tests/unit/a.py::t", CONTRACT, "tests/simulation/b.py::t")]
    units.pytest_collection_modifyitems(SimpleNamespace(workerinput={"api_server_is_to_come": being_got}), items)
    assert items[-1].nodeid == last


class Worker:
    """Takes what it is given, and is never done with it."""

    gateway, shutting_down = SimpleNamespace(id="worker"), False

    def __init__(self) -> None:
        self.given: list[int] = []

    def send_runtest_some(self, numbers: list[int]) -> None:
        self.given += numbers


def test_one_worker_computes_while_the_others_wait_and_waits_when_all_is_computed() -> None:
    options = SimpleNamespace(loadscopereorder=False)
    scheduler = units.Units(SimpleNamespace(getvalue=lambda _: ["2*popen"], option=options), None)  # type: ignore[arg-type]
    workers = Worker(), Worker()
    collected = [CONTRACT, ALONE, "tests/functional/gateway/a.py::t", "tests/unit/a.py::t", "tests/rules/a.py::t"]
    for worker in workers:
        scheduler.add_node(worker)  # type: ignore[arg-type]
        scheduler.add_node_collection(worker, collected)  # type: ignore[arg-type]
    scheduler.schedule()
    assert [worker.given for worker in workers] == [[0, 1], [3, 2]]


def test_whoever_needs_a_program_waits_until_nobody_gets_any_more(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(programs, "_LOCK", tmp_path / "lock")
    assert not programs.being_got()
    os.mkfifo(tmp_path / "until")
    begins = f"""
from pathlib import Path
from tests import programs
folder = Path({str(tmp_path)!r})
programs._LOCK, programs._LOG = folder / "lock", folder / "log"
print(programs.begin((folder / "until").read_text))
"""
    subprocess.run([sys.executable, "-c", begins], cwd=ROOT, check=True, stdout=subprocess.PIPE)
    assert programs.being_got()
    (tmp_path / "until").write_text("now")
    wait()
    assert not programs.being_got()
