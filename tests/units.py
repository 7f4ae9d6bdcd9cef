"""Groups tests into units that run in one worker and share expensive resources.

A resource starts on first use (`shared`) and stops after the unit's last test, so no API server sits idle.
pytest-xdist schedules whole units. Slow units that need external binaries run first, or last while `tests.programs` is
still installing them. One worker starts with CPU-bound units, to use the time that the others spend waiting.
"""

import contextlib
import gc
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Any

import pytest
import structlog
from xdist.scheduler import LoadScopeScheduling

from tests import programs

_TOGETHER = {
    "tests/functional/gateway/": "everything installed",
    "tests/functional/resources/": "everything installed",
    "tests/functional/cli/test_bundle_of_a_cluster.py": "bare API server",
    "tests/functional/cli/test_doctor_before_installation.py": "fresh API server",
    "tests/functional/test_control_plane_starts.py": "fresh API server",
    "tests/functional/cli/": "everything installed",
    "tests/functional/actions/": "bare API server",
    "tests/functional/contract/": "bare API server",
    "tests/functional/docs/": "the pages' commands",
    "tests/functional/operator/test_audit_record.py": "operator at work",
    "tests/functional/operator/test_console.py": "operator at work",
    "tests/functional/operator/test_deciding.py": "operator at work",
    "tests/functional/operator/test_messages.py": "operator at work",
    "tests/functional/operator/test_operator_refuses.py": "operator at work",
    "tests/functional/operator/test_detection.py": "operator at work",
    "tests/functional/operator/test_outages.py": "operator at work",
    "tests/simulation/test_faults_in_ourselves.py::test_a_gateway_that_dies": "calm run",
    "tests/simulation/test_liars.py": "courts",
}
_EACH_ALONE = "tests/simulation/"
_LATE = pytest.StashKey[bool]()
_made: dict[str, Any] = {}
_ends = contextlib.ExitStack()


def unit_of(nodeid: str) -> str:
    """Return a test's unit: its entry in ``_TOGETHER``, else the test itself for simulations, else its file."""
    alone = nodeid if nodeid.startswith(_EACH_ALONE) else nodeid.partition("::")[0]
    return next((unit for start, unit in _TOGETHER.items() if nodeid.startswith(start)), alone)


def shared(name: str, make: Callable[[], AbstractContextManager[Any]]) -> Any:
    """Return the unit's resource of this name, creating it on first use."""
    if name not in _made:
        _made[name] = _ends.enter_context(make())
    return _made[name]


class Units(LoadScopeScheduling):
    """Assigns whole units in collection order. The last worker takes CPU-bound units first."""

    def _split_scope(self, nodeid: str) -> str:
        return unit_of(nodeid)

    def _assign_work_unit(self, node: Any) -> None:
        if node is self.nodes[-1]:
            queue = self.workqueue.items()
            computing = (unit for unit, tests in queue if not min(tests).startswith(programs.DIRECTORIES))
            if unit := next(computing, None):
                self.workqueue.move_to_end(unit, last=False)
        super()._assign_work_unit(node)

    def remove_node(self, node: Any) -> str | None:
        """Return the test that a dead worker was running, and requeue the tests that it had not started.

        xdist would also requeue the crashed test, and finished units, which leave their new worker idle forever.
        """
        units = self.assigned_work.pop(node).values()
        pending = [nodeid for tests in units for nodeid, is_done in tests.items() if not is_done]
        for nodeid in pending[1:]:
            self.workqueue.setdefault(unit_of(nodeid), {})[nodeid] = False
        return pending[0] if pending else None

    def add_node_collection(self, node: Any, collection: Sequence[str], group_names: Any = None) -> None:
        super().add_node_collection(node, collection, group_names)
        if node not in self.registered_collections:
            raise pytest.UsageError(f"the replacement worker {node.gateway.id} collected different tests")

    def _reschedule(self, node: Any) -> None:
        if node not in self.registered_collections:  # a replacement that is still collecting
            return
        super()._reschedule(node)
        # A worker starts a test only once it has the next one, or the order to shut down.
        while not node.shutting_down and self._pending_of(self.assigned_work[node]) < 2:
            super()._reschedule(node)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> Units:
    config.option.loadscopereorder = False
    return Units(config, log)


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """All workers must have the same order, including a replacement that starts after the installation."""
    node.workerinput["api_server_is_to_come"] = node.config.stash.setdefault(_LATE, programs.api_server_is_to_come())


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Iterator[None]:
    """Exclude collected objects from garbage collection, because they live for the whole session."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.enable()
        gc.collect()
        gc.freeze()
        gc.set_threshold(50_000, 2, 2)  # with the defaults, simulations spend 5 % of their time collecting


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    late = getattr(config, "workerinput", {}).get("api_server_is_to_come", False)

    def place(item: pytest.Item) -> int:
        if item.nodeid.startswith(programs.DIRECTORIES):
            return 2 if late else 0
        return 0 if item.nodeid.startswith(_EACH_ALONE) else 1

    items.sort(key=place)


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown(item: pytest.Item, nextitem: pytest.Item | None) -> None:
    """Stop the unit's resources after the fixtures of its last test are torn down."""
    if nextitem is None or unit_of(nextitem.nodeid) != unit_of(item.nodeid):
        end()


def pytest_sessionfinish() -> None:
    end()


def end() -> None:
    """Stop the unit's shared resources and reset the logging configuration."""
    _made.clear()
    _ends.close()
    structlog.reset_defaults()
