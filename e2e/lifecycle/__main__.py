"""`python -m e2e.lifecycle [STEP...]`: test the chart from installation to removal on the local cluster.

Each step starts from the state that the previous one leaves. Set KEEP=1 to run them one at a time.
"""

import argparse
import asyncio
import sys
import tempfile
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.harness.api import Api
from e2e.harness.cluster import bring_up, take_down
from e2e.harness.pages import Desk
from e2e.harness.registry import EmptyRegistry
from e2e.harness.streaming import stream
from e2e.harness.waiting import Failure, Teller
from e2e.lifecycle import installation, recovery, upgrade
from e2e.lifecycle.context import Context

STEPS: dict[str, Callable[[Context], Awaitable[None]]] = {
    "build": upgrade.build_images,
    "previous": upgrade.install_previous,
    "rollback": upgrade.check_rollback,
    "upgrade": upgrade.check_upgrade,
    "resume": upgrade.check_incidents_resume,
    "history": upgrade.check_history,
    "evidence": recovery.collect_evidence,
    "backup": recovery.back_up,
    "restore": recovery.check_restore,
    "rotate": installation.check_rotation,
    "uninstall": installation.check_uninstall,
    "reinstall": installation.check_reinstall,
    "docs": installation.check_docs,
}


async def run_steps(names: Sequence[str]) -> None:
    """Run the steps in order. The cluster is replaced before `restore`."""
    log = Teller()
    cluster = await bring_up(log)
    try:
        if not cluster.local:
            raise Failure("the lifecycle test requires the local cluster; unset KUBECONFIG")
        for name in names:
            if name == "restore":
                if code := await stream(str(layout.HERE / "down"), seconds=180):
                    raise Failure(f"the local cluster failed to stop (exit code {code})")
                await bring_up(log)
            step_log = log.named(name)
            with tempfile.TemporaryDirectory(prefix="incident-commander-lifecycle-") as folder:
                async with Api(Path(folder)) as api, EmptyRegistry() as registry:
                    docs = Desk(Path(folder), f"{registry.address}/pause:missing", step_log)
                    await STEPS[name](Context(api, cluster.image, docs, step_log))
            step_log("passed")
    finally:
        await take_down(cluster, log)


def main() -> None:
    """Run the steps named on the command line, or all of them."""
    parser = argparse.ArgumentParser(prog="python -m e2e.lifecycle", description=__doc__)
    parser.add_argument("steps", nargs="*", metavar="STEP", help=f"{', '.join(STEPS)}; default: all")
    names = parser.parse_args().steps or list(STEPS)
    if unknown := [name for name in names if name not in STEPS]:
        parser.error(f"no such step: {', '.join(unknown)}; choose from {', '.join(STEPS)}")
    try:
        asyncio.run(run_steps(names))
    except Failure as failure:
        sys.exit(f"e2e.lifecycle: {failure}")


if __name__ == "__main__":
    main()
