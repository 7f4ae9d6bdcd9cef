"""Run end-to-end scenarios, from alert to verified fix, on a real cluster.

`python -m e2e outages DIR` runs externally defined outages.
"""

import argparse
import sys
from pathlib import Path

from e2e import outages
from e2e.harness import report, runner, scenario
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import OUT
from e2e.harness.waiting import Failure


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
    if arguments[:1] == ["outages"]:
        return run_suite(outages.asked(arguments[1:]))
    return run_suite(_run(parser.parse_args(arguments)))


async def _run(options: argparse.Namespace) -> int:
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
    return await runner.run(scenarios, by_chart=options.chart, whole=not names, bundles=options.bundles)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
