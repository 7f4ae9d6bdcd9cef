"""Runs routine operations with detection and change analysis enabled, and counts the Incidents that they open."""

import asyncio
import random
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from e2e.harness.waiting import NotYet, WaitTimeout, meanwhile, wait_for
from e2e.recovery.policy import DETECTED_PREFIX
from e2e.reference.application import ERRORS, Application
from e2e.reference.cases import HERE, Case, load_cases
from e2e.reference.stack import Stack

OPERATIONS = Path(__file__).with_name("operations.yaml")
_CONTROL = "celery-missing-image"
_CONTROL_SECONDS = 120
"""No alert for a missing image arrives this early, so only detection can open the control's Incident."""
_PAUSE_SECONDS = (20, 80)


@dataclass(frozen=True)
class Operation:
    """A shell script, and the pause that follows once the application is healthy again."""

    name: str
    script: str
    pause_seconds: float


@dataclass
class Tally:
    """The result of a churn run. ``incidents`` maps each Incident to the operation that preceded it."""

    minutes: float = 0
    completed: Counter[str] = field(default_factory=Counter)
    errors: list[str] = field(default_factory=list)
    incidents: dict[str, str] = field(default_factory=dict)
    control_seconds: float | None = None

    @property
    def is_clean(self) -> bool:
        return bool(self.completed) and not self.errors and not self.incidents and self.control_seconds is not None

    def format(self) -> str:
        """Return the report."""
        control = "not detected" if self.control_seconds is None else f"detected after {self.control_seconds:.0f} s"
        lines = [
            f"Operations completed in {self.minutes:.0f} minutes: {self.completed.total()}",
            *(f"  {name}: {count}" for name, count in sorted(self.completed.items())),
            f"Operations failed: {len(self.errors)}",
            *(f"  {error}" for error in self.errors),
            f"Incidents: {len(self.incidents)}",
            *(f"  {name} after {operation}" for name, operation in self.incidents.items()),
            f"Positive control: {control}",
        ]
        return "\n".join(lines) + "\n"


def load_churn_cases() -> list[Case]:
    """Return a case for each application with operations. Only the positive control's fault is injected."""
    return load_cases(HERE, [_CONTROL, "django-routine-release", "etcd-routine", "gitea-routine"])


def schedule_operations(app: str, seed: int) -> Iterator[Operation]:
    """Yield endless shuffled rounds of the application's operations."""
    catalogue = yaml.safe_load(OPERATIONS.read_text())
    scripts, generator = catalogue["apps"][app], random.Random(f"{seed}/{app}")
    while True:
        for name in generator.sample(sorted(scripts), len(scripts)):
            yield Operation(name, catalogue["functions"] + scripts[name], generator.uniform(*_PAUSE_SECONDS))


async def run_churn(stack: Stack, cases: Sequence[Case], minutes: float, seed: int, out: Path) -> bool:
    """Churn the applications concurrently, run the positive control, write the report and return True if clean."""
    apps = {case.name: Application(stack, case, await stack.create_namespace(DETECTED_PREFIX)) for case in cases}
    tally, started_at = Tally(), time.time()
    await asyncio.gather(*(_churn(app, seed, started_at + minutes * 60, tally, out) for app in apps.values()))
    tally.minutes = (time.time() - started_at) / 60
    for app in apps.values():
        await _record_incidents(app, "the last operation", tally, out)
    tally.control_seconds = await _time_detection(apps[_CONTROL])
    await apps[_CONTROL].save_diagnostics(out / "control", {"seconds": tally.control_seconds})
    (out / "report.txt").write_text(tally.format())
    await asyncio.gather(*(app.delete() for app in apps.values()))
    return tally.is_clean


async def _churn(app: Application, seed: int, deadline: float, tally: Tally, out: Path) -> None:
    say = app.stack.say.named(f"churn {app.case.fault.app}")
    await app.deploy()
    await app.wait_until_healthy()
    await _record_incidents(app, "installation", tally, out)
    async with meanwhile(app.send_traffic()):
        for operation in schedule_operations(app.case.fault.app, seed):
            if time.time() >= deadline:
                break
            say(operation.name)
            try:
                await app.run_script(operation.script)
                await app.wait_until_healthy()
                tally.completed[operation.name] += 1
                await asyncio.sleep(min(operation.pause_seconds, deadline - time.time()))
                await _record_incidents(app, operation.name, tally, out)
            except ERRORS as error:
                tally.errors.append(f"{operation.name} in {app.namespace}: {error!r}")
                say(tally.errors[-1])
                await asyncio.sleep(operation.pause_seconds)


async def _record_incidents(app: Application, operation: str, tally: Tally, out: Path) -> None:
    for incident in await app.list_incidents():
        if (name := f"{app.namespace}/{incident['metadata']['name']}") not in tally.incidents:
            tally.incidents[name] = operation
            app.stack.say(f"false Incident {name} after {operation}")
            await app.save_diagnostics(out / name, {"operation": operation})


async def _time_detection(app: Application) -> float | None:
    """Inject the application's fault, and return the seconds until a new Incident opens."""
    known = {incident["metadata"]["uid"] for incident in await app.list_incidents()}

    async def check() -> None:
        if all(incident["metadata"]["uid"] in known for incident in await app.list_incidents()):
            raise NotYet("no new Incident")

    injected_at = time.time()
    await app.run_script(app.case.fault.inject)
    try:
        await wait_for("the positive control", check, seconds=_CONTROL_SECONDS, say=app.stack.say)
    except WaitTimeout:
        return None
    return time.time() - injected_at
