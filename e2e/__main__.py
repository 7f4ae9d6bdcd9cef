"""Run end-to-end scenarios, from alert to verified fix, on a real cluster.

`python -m e2e outages DIR` runs externally defined outages.
"""

from __future__ import annotations

import argparse
import asyncio
import signal
import sys
from collections.abc import Awaitable
from pathlib import Path

from e2e import outages
from e2e.harness import report, runner, scenario
from e2e.harness.manifests import OUT
from e2e.harness.waiting import Failure


async def run_cancellable(work: Awaitable[int]) -> int:
    """Await the work. SIGTERM and Ctrl-C cancel it with an orderly clean-up."""
    me = asyncio.current_task()
    assert me is not None

    def stop() -> None:
        print("e2e: interrupted; cleaning up", file=sys.stderr, flush=True)
        if not me.cancelling():
            me.cancel()

    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop)
    return await work


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(
        prog="python -m e2e",
        description=__doc__,
        epilog=(
            "KUBECONFIG selects the cluster. Without it, the local cluster is started, and removed afterwards "
            "unless KEEP=1. See e2e/README.md."
        ),
    )
    parser.add_argument("scenario", nargs="*", help="scenarios to run (default: the core scenarios)")
    parser.add_argument("--all", action="store_true", help="run all scenarios, not only the core (marked * by --list)")
    parser.add_argument("--chart", action="store_true", help="install the image and chart instead of local processes")
    parser.add_argument(
        "--bundles",
        type=Path,
        metavar="DIR",
        help="inject faults without remediation and save each bundle as DIR/SCENARIO; DIR must not exist",
    )
    parser.add_argument("--failed", action="store_true", help="rerun the scenarios that failed in the last run")
    parser.add_argument("--list", action="store_true", help="list the scenarios")
    try:
        if arguments[:1] == ["outages"]:
            return asyncio.run(run_cancellable(outages.asked(arguments[1:])))
        options = parser.parse_args(arguments)
        names = [*options.scenario, *(report.failed(OUT) if options.failed else ())]
        if options.failed and not names:
            raise Failure("no scenario failed in the last run; nothing to rerun")
        scenarios = scenario.find(names, everything=options.all or options.list)
        if options.list:
            for found in scenarios:
                print(f"{'*' if found.core else ' '} ({found.letter}) {found.name:24} {found.title}")
            return 0
        if options.bundles is not None and options.bundles.exists():
            raise Failure(f"{options.bundles} already exists; --bundles needs a new folder")
        playing = runner.run(scenarios, by_chart=options.chart, whole=not names, bundles=options.bundles)
        return asyncio.run(run_cancellable(playing))
    except Failure as failure:
        print(f"e2e: {failure}", file=sys.stderr)
        return 1
    except (KeyboardInterrupt, asyncio.CancelledError):
        print("e2e: interrupted; clean-up finished", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
