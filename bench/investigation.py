"""Score your own language model on recorded outages, beside the rule engine. Every case is billed to you."""

import argparse
import asyncio
import sys
import tarfile
import tempfile
from collections.abc import Sequence
from decimal import Decimal
from pathlib import Path

from bench.cases import cases_in, summarise_report
from bench.expected import Answer, Expected, judged
from incident_agents._diagnosis.report.report import report_of
from incident_agents._investigation.scope import Scope
from incident_commander._cli.investigate.scopes import load_bundle, open_bundle_scope
from incident_commander._facts.workloads.relations import Relation, build_graph
from incident_commander._processes.runtime.investigating import load_investigation_models, run_investigation
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander.api.investigation import DEFAULT_QUESTION, Investigation
from incident_commander.errors import ConfigurationError, IncidentCommanderError
from incident_commander.settings import Settings


def main(arguments: Sequence[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.investigation", description=__doc__)
    parser.add_argument("cases", type=Path, help="directory or tar archive with one directory per case")
    parser.add_argument("--models", type=Path, required=True, help="YAML file of language models")
    parser.add_argument("--max-dollars", type=float, default=5, help="start no further case above this total")
    parser.add_argument("--out", type=Path, default=Path("out/investigations"), help="folder for the transcripts")
    options = parser.parse_args(arguments)
    with tempfile.TemporaryDirectory() as scratch:
        try:
            config = load_investigation_models(Settings(language_models_file=options.models))
            if not options.cases.is_dir():
                with tarfile.open(options.cases) as archive:
                    archive.extractall(scratch, filter="data")
            options.out.mkdir(parents=True, exist_ok=True)
        except (ConfigurationError, OSError, tarfile.TarError) as error:
            parser.error(str(error))
        inputs, invalid = cases_in(options.cases if options.cases.is_dir() else Path(scratch))
        cases = [(path, expected) for path, expected in inputs if path.is_dir()]
        if invalid or not cases:
            parser.error("; ".join(invalid) or f"{options.cases}: no directory has expected.yaml and bundle/")
        for line in asyncio.run(_score(config, cases, options.max_dollars, options.out)):
            print(line)
    return 0


async def _score(config: Configuration, cases: Sequence[tuple[Path, Expected]], limit: float, out: Path) -> list[str]:
    """Print one line per case, and return the totals."""
    marks, cost, accepted, dropped = [], Decimal(0), 0, 0
    for path, expected in cases:
        if cost > limit:
            break
        try:
            scope = await open_bundle_scope(load_bundle(path), None)
        except IncidentCommanderError as error:
            print(f"{path.parent.name:32} skipped: {error}")
            continue
        transcript = await run_investigation(config, scope, DEFAULT_QUESTION, lambda _: None)
        await asyncio.to_thread(
            (out / f"{path.parent.name}.json").write_text, transcript.model_dump_json(by_alias=True)
        )
        result = transcript.investigation
        engine = _is_correct(summarise_report(report_of("", scope.workup)), expected)
        # A model that never answered has not recognised a healthy control.
        model = transcript.answer is not None and any(_is_correct(a, expected) for a in _list_answers(result, scope))
        marks.append((engine, model))
        cost, accepted, dropped = (
            cost + Decimal(result.cost),
            accepted + len(result.claims),
            dropped + len(result.dropped),
        )
        verdicts = ["correct" if mark else "wrong" for mark in marks[-1]]
        print(f"{path.parent.name:32} engine {verdicts[0]:8} model {verdicts[1]:8} {result.partial}", flush=True)
    return [
        f"scored {len(marks)} of {len(cases)} cases for ${cost:.2f}; transcripts are in {out}",
        f"correct: engine {sum(e for e, _ in marks)}, model {sum(m for _, m in marks)}",
        f"only the model {marks.count((False, True))}, only the engine {marks.count((True, False))}",
        f"claims accepted {accepted}, dropped {dropped}",
    ]


def _list_answers(result: Investigation, scope: Scope) -> list[Answer]:
    """Return the cause for its object and for the workloads that it configures, since labels name workloads."""
    if (cause := result.cause) is None:
        return [Answer("")]
    edges = build_graph(scope.case.evidence).edges
    readers = [e.source for e in edges if e.target == cause.object and e.relation in (Relation.READS, Relation.MOUNTS)]
    return [Answer("", "Proposed", ref, cause.text) for ref in (cause.object, *readers)]


def _is_correct(answer: Answer, expected: Expected) -> bool:
    marks = judged(answer, expected)
    return bool(marks.cause or marks.silent)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
