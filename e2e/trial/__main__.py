"""Install Incident Commander on a disposable cluster and watch it fix a bad release."""

import argparse
import asyncio
import contextlib
import os
import shutil
import sys
import time
from pathlib import Path

from e2e.harness import pages, report, runner, scenario
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import OUT, ROOT
from e2e.harness.monitoring import Monitoring
from e2e.harness.waiting import Failure, Teller
from e2e.trial import images, installation
from e2e.trial.access import Access, connect
from e2e.trial.kind import AUDIT_LOG, LOCAL, NAME, Kind, require_no_local_cluster
from e2e.trial.progress import Progress, follow, format_duration
from e2e.trial.story import Story
from e2e.trial.workspace import Workspace

_WORKSPACE = Workspace(ROOT / "out" / "try")
_NEXT_STEPS = """\
Inspect the Incident:  source out/try/env
                       kubectl incident show {incident} -n shop
Open the console:      make try-open
Approve and undo:      follow docs/first-hour.md
Remove the trial:      make try-down"""


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(
        prog="python -m e2e.trial",
        description=__doc__,
        epilog=(
            "KUBECONFIG is ignored. TRY_KUBECONFIG selects an existing cluster instead of kind. TRY_NODE_IMAGE selects "
            "kind's node image, and its value `local` builds one without a registry. See e2e/README.md."
        ),
    )
    parser.set_defaults(only=None)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("up", help="install everything and ship a bad release")
    commands.add_parser("open", help="forward ports to the console and the monitoring stack")
    commands.add_parser("down", help="remove the trial")
    test = commands.add_parser("test", help="run `up`, the tutorial's commands and the core scenarios")
    test.add_argument(
        "--only",
        choices=("tutorial", "scenarios", "failed"),
        help="run one part, or the scenarios that failed in the last run, on an existing trial",
    )
    options = parser.parse_args(arguments)
    code = run_suite(_run(options.command, options.only), name="trial")
    if code and options.command == "up" and _WORKSPACE.provider:
        print("Run `make try` to try again, or `make try-down` to remove what was installed.", file=sys.stderr)
    return code


async def _run(command: str, only: str | None) -> int:
    progress = Progress()
    external = Path(path).expanduser() if (path := os.environ.get("TRY_KUBECONFIG")) else None
    installs = command in ("up", "test") and only is None
    if not (installs or external or _WORKSPACE.provider):
        if command != "down":
            raise Failure("no trial is running; start one with `make try`")
        print(f"out/try records no trial. If it was deleted, run `kind delete cluster --name {NAME}`.")
        return 0
    if installs:
        progress.heading("Installation")
    if installs and not external and _WORKSPACE.node_image == LOCAL:
        await _build_local_node(progress)
    async with progress.step("Prerequisites", transient=not installs):
        kind = await _WORKSPACE.activate(external, progress)
    if command == "down":
        await _remove(kind, progress)
        return 0
    if kind is not None and installs:
        async with progress.step(f"kind cluster {NAME} on {kind.engine}"):
            await kind.start()
    async with connect(progress) as access:
        await installation.require_no_conflicts(access.api)
        if command == "open":
            with contextlib.suppress(asyncio.CancelledError):
                await access.serve_web_interfaces()
            return 0
        monitoring = await (_install_and_play(kind, access) if installs else access.forward_monitoring())
        return await _test(kind, monitoring, only) if command == "test" else 0


async def _build_local_node(progress: Progress) -> None:
    async with progress.step("Local node image"):
        require_no_local_cluster()  # Before a long build rather than after it.
        await follow([sys.executable, "-m", "e2e.kind.local_node"], {}, _WORKSPACE.folder / "command.log", progress)


async def _install_and_play(kind: Kind | None, access: Access) -> Monitoring:
    api, progress = access.api, access.progress
    # The operator records its rollbacks, and would escalate the same release instead of rolling it back again.
    if await installation.is_installed(api):
        async with progress.step("Removing the previous trial's installation"):
            await installation.uninstall(api, progress)
    if kind is not None:
        for build in images.BUILDS:
            async with progress.step(f"Image {build.name}"):
                await kind.supply(build)
    async with progress.step("Prometheus, Alertmanager and kube-state-metrics"):
        await installation.install_monitoring(api, progress)
        monitoring = await access.forward_monitoring()
    # The operator must see the shop's first release, or it could not rule out a hook for the next five minutes.
    async with progress.step("Incident Commander, with a policy that allows rollbacks in the shop"):
        await installation.install_operator(api, progress)
    async with progress.step("A shop under load"):
        await installation.install_shop(api, progress)
        await monitoring.ready(progress)
    healthy_since = time.time()
    if kind is not None and kind.has_registry:
        async with progress.step("Grafana"):
            await installation.install_grafana(api, progress)
    else:
        progress.console.print("- Grafana is not installed, because this cluster may be unable to pull its image")
    progress.heading("A bad release")
    incident = await Story(api, monitoring, progress).play(healthy_since)
    progress.heading(f"Finished in {format_duration(progress.elapsed())}. Next steps")
    progress.console.print(_NEXT_STEPS.format(incident=incident), soft_wrap=True)
    return monitoring


async def _test(kind: Kind | None, monitoring: Monitoring, only: str | None) -> int:
    if only in (None, "tutorial"):
        await pages.follow_tutorial(_WORKSPACE.kubeconfig, Teller("tutorial"))
    if only == "tutorial":
        return 0
    if kind is not None:
        if not os.access(AUDIT_LOG, os.R_OK) or not AUDIT_LOG.stat().st_size:
            raise Failure(f"{AUDIT_LOG} is empty or unreadable; run `make try-down` and try again")
        os.environ["E2E_AUDIT_LOG"] = str(AUDIT_LOG)
    names = report.failed(OUT) if only == "failed" else []
    if only == "failed" and not names:
        raise Failure("no scenario failed in the last run; nothing to rerun")
    return await runner.run(scenario.find(names), by_chart=True, whole=False, installed=monitoring)


async def _remove(kind: Kind | None, progress: Progress) -> None:
    if kind is not None:
        async with progress.step(f"Deleting the kind cluster {NAME}"):
            await kind.delete()
    else:
        async with connect(progress) as access, progress.step("Removing the trial from the cluster"):
            await installation.uninstall(access.api, progress)
    shutil.rmtree(_WORKSPACE.folder)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
