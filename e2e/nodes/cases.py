"""The table of cases, and the steps that all of them share."""

import json
import time
from collections.abc import Awaitable, Callable
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path

from e2e.harness.audit import AuditLog
from e2e.harness.waiting import Failure, NotYet
from e2e.nodes import disruptions, node_faults
from e2e.nodes.drill import Drill
from e2e.nodes.lab import Lab
from e2e.nodes.releases import Release
from e2e.nodes.scoring import OPERATOR_ACCOUNTS, Result
from e2e.trial.installation import MONITORING_NAMESPACE

BASELINE = "baseline"
Play = Callable[[Lab, str, AuditLog], Awaitable[Result]]
"""Runs a case in namespaces that begin with the given prefix."""


@dataclass(frozen=True)
class Case:
    """``max_delay_seconds`` limits how much later than in the baseline an outage may be fixed or paged."""

    play: Play
    release: Release = Release.PRODUCTION
    max_delay_seconds: int | None = None


def _build_drill(disrupt: Callable[..., Awaitable[None]], **options: str) -> Play:
    return partial(_run_drill, partial(disrupt, **options))


async def _run_drill(
    disrupt: Callable[[Lab, Drill], Awaitable[None]], lab: Lab, prefix: str, audit: AuditLog
) -> Result:
    drill = Drill(lab, prefix)
    await disrupt(lab, drill)
    await drill.wait_for_verdicts()
    await drill.undo_fixes()
    return drill.judge(list(audit.iter_writes([OPERATOR_ACCOUNTS])), await lab.list_pages())


CASES = {
    BASELINE: Case(_build_drill(disruptions.leave_undisturbed)),
    "coordinator-node": Case(_build_drill(disruptions.lose_node, component="coordinator"), max_delay_seconds=90),
    "executor-node": Case(_build_drill(disruptions.lose_node, component="executor"), max_delay_seconds=90),
    "diagnosis-node": Case(_build_drill(disruptions.lose_node, component="agent-diagnosis"), max_delay_seconds=90),
    "executor-cut-off": Case(_build_drill(disruptions.cut_off_executor)),
    "api-server": Case(_build_drill(disruptions.restart_api_server)),
    "prometheus": Case(_build_drill(disruptions.restart_prometheus)),
    "dead-node": Case(node_faults.check_dead_node),
    "isolated-node": Case(node_faults.check_isolated_node),
    "drain": Case(_build_drill(disruptions.drain_nodes)),
    "defaults-node": Case(_build_drill(disruptions.lose_node, component="coordinator"), Release.DEFAULTS, 150),
    "upgrade": Case(_build_drill(disruptions.upgrade), Release.PREVIOUS),
    "rollback": Case(_build_drill(disruptions.roll_back), Release.UPGRADED),
}


async def run_case(lab: Lab, name: str, folder: Path) -> Result:
    """Run a case on a healthy installation, and save its Incidents, pages, writes and logs in ``folder``."""
    await lab.releases.provide(CASES[name].release)
    await lab.clean_up()
    await lab.settle()
    started, audit = time.time(), AuditLog(lab.nodes.kind.audit_log)
    try:
        # Alertmanager may still hold alerts from an earlier run's namespaces.
        result = await CASES[name].play(lab, f"e2e-{name}-{int(started) % 16**4:04x}", audit)
    except (Failure, NotYet, TimeoutError) as error:
        result = Result(error=str(error) or type(error).__name__)
    folder.mkdir(parents=True, exist_ok=True)
    writes = (json.dumps(asdict(write)) for write in audit.iter_writes([OPERATOR_ACCOUNTS]))
    (folder / "writes.jsonl").write_text("\n".join(writes))
    (folder / "incidents.json").write_text(json.dumps(await lab.list_incidents(), indent=1))
    pages = [page for page in await lab.list_pages() if page["at"] >= started]
    (folder / "pages.json").write_text(json.dumps(pages, indent=1))
    (folder / "operator.log").write_text(await lab.read_logs(time.time() - started))
    monitoring = await lab.read_logs(time.time() - started, MONITORING_NAMESPACE, "app.kubernetes.io/name")
    (folder / "monitoring.log").write_text(monitoring)
    await lab.clean_up()  # The undos have broken the workloads again, and their alerts would reach the next release.
    return result
