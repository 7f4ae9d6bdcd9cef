"""Install, upgrade and uninstall the chart through a real Flux on the local cluster, with the files in deploy/flux/."""

import argparse
import sys
import tempfile
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.flux.checks import check_lifecycle
from e2e.flux.sources import SOURCES
from e2e.gitops.controllers import start_flux_controllers
from e2e.harness import chart
from e2e.harness.api import Api
from e2e.harness.cluster import BASE_ADDONS, bring_up, take_down
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import OUT
from e2e.harness.pages import Desk
from e2e.harness.waiting import Failure, Teller
from e2e.lifecycle.context import Context

_CONTROLLERS = ("source-controller", "helm-controller")


async def run(names: Sequence[str]) -> int:
    """Test the named sources in turn, each on a cluster without an installation."""
    log = Teller()
    (OUT / "logs").mkdir(parents=True, exist_ok=True)
    async with AsyncExitStack() as stack:
        cluster = await bring_up(log, addons=BASE_ADDONS)
        stack.push_async_callback(take_down, cluster, log)
        if not cluster.local:
            raise Failure("this suite installs its own controllers and needs the local cluster; unset KUBECONFIG")
        await chart.have_image(log)
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="incident-commander-flux-")))
        api = await stack.enter_async_context(Api(folder))
        await start_flux_controllers(stack, api, cluster.kubeconfig, folder, log, _CONTROLLERS)
        docs = Desk(folder, "", log)
        for name in names:
            (folder / name).mkdir()
            context = Context(api, cluster.image, docs, log.named(name))
            async with SOURCES[name](folder / name) as source:
                await check_lifecycle(context, source)
            context.log("passed")
    return 0


def main() -> int:
    """Test the sources named on the command line, or all of them."""
    parser = argparse.ArgumentParser(prog="python -m e2e.flux", description=__doc__)
    parser.add_argument("sources", nargs="*", metavar="SOURCE", help=f"{', '.join(SOURCES)}; default: all")
    names = parser.parse_args().sources or list(SOURCES)
    if unknown := [name for name in names if name not in SOURCES]:
        parser.error(f"no such source: {', '.join(unknown)}; choose from {', '.join(SOURCES)}")
    return run_suite(run(list(dict.fromkeys(names))), name="e2e.flux")


if __name__ == "__main__":
    sys.exit(main())
