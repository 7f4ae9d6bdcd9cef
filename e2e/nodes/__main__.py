"""Disrupt the operator on three kind nodes during live outages. Needs root; see e2e/README.md."""

import argparse
import os
import shutil
import sys
from collections.abc import Sequence

from e2e.harness.cluster import WORKLOAD_IMAGE
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT
from e2e.harness.pages import Desk
from e2e.harness.waiting import Teller
from e2e.lifecycle.context import Context
from e2e.nodes import releases, report
from e2e.nodes.cases import BASELINE, CASES, run_case
from e2e.nodes.cluster import Nodes, add_workers
from e2e.nodes.lab import Lab
from e2e.nodes.scoring import Result, check_delays
from e2e.trial.access import connect
from e2e.trial.kind import LOCAL, Kind, require_no_local_cluster
from e2e.trial.progress import Progress, follow
from e2e.trial.workspace import Workspace

_OUT = ROOT / "out" / "nodes"
_WORKSPACE = Workspace(_OUT / "cluster")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(
        prog="python -m e2e.nodes", description=__doc__, epilog="KEEP=1 keeps the cluster for the next run."
    )
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"{', '.join(CASES)}; default: all")
    parser.add_argument("--down", action="store_true", help="only delete a cluster that was kept")
    options = parser.parse_args(arguments)
    if unknown := [name for name in options.cases if name not in CASES]:
        parser.error(f"no such case: {', '.join(unknown)}; choose from {', '.join(CASES)}")
    os.environ["TRY_NODE_IMAGE"] = LOCAL
    return run_suite(_remove() if options.down else _run(options.cases or list(CASES)), name="e2e.nodes")


async def _run(names: Sequence[str]) -> int:
    log = Teller()
    require_no_local_cluster()
    log("building the images")
    await follow([sys.executable, "-m", "e2e.kind.local_node"], {}, _OUT / "command.log", Progress())
    image = await releases.build_current_image()
    if any(CASES[name].release in (releases.Release.PREVIOUS, releases.Release.UPGRADED) for name in names):
        await releases.build_previous_image()
    kind = await _activate()
    try:
        log(f"starting the cluster {kind.name}")
        await kind.start()
        async with connect(Progress()) as access:
            context = Context(access.api, WORKLOAD_IMAGE, Desk(access.private, "", log), log)
            nodes = Nodes(kind, access.api, log)
            lab = Lab(context, nodes, releases.Releases(context, nodes, image, kind.audit_log.with_name("release")))
            await nodes.prepare()
            await nodes.load_image(image)
            await lab.install_monitoring()
            return await _run_cases(lab, names)
    finally:
        if os.environ.get("KEEP"):
            log(f"KEEP is set: `source {_WORKSPACE.folder}/env` selects the cluster, and ARGS=--down deletes it")
        else:
            await _remove()


async def _run_cases(lab: Lab, names: Sequence[str]) -> int:
    """Run the cases, after the baseline if a delay needs one and no earlier run has measured it."""
    results = report.read_results(_OUT)
    has_baseline = BASELINE in results and results[BASELINE].has_passed
    if BASELINE in names or (not has_baseline and any(CASES[name].max_delay_seconds for name in names)):
        names = [BASELINE, *(name for name in names if name != BASELINE)]
    for name in names:
        lab.log(f"case {name}")
        result = results[name] = await run_case(lab, name, _OUT / name)
        baseline = results.get(BASELINE, Result())
        if (limit := CASES[name].max_delay_seconds) is not None:
            result.violations += check_delays(result, baseline, limit)
        report.write_results(_OUT, results, baseline)
        lab.log(report.format_table({name: result}, baseline).splitlines()[-1])
    print(f"\n{report.format_table({name: results[name] for name in names}, baseline)}")
    return 0 if all(results[name].has_passed for name in names) else 1


async def _activate() -> Kind:
    kind = await _WORKSPACE.activate(None, Progress())
    assert kind is not None
    return add_workers(kind)


async def _remove() -> int:
    await (await _activate()).delete()
    shutil.rmtree(_WORKSPACE.folder)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
