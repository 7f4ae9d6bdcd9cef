"""`python -m generators.investigation`: record the demo's investigation.

The model's turns are a script. The tools and checks are the real ones, and run on a recording of the reference stack.
"""

import asyncio
import tarfile
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from incident_commander._cli.investigate.scopes import load_bundle, open_bundle_scope
from incident_rehearsal._demo.investigation import RECORDING
from tests.unit.agents.investigation.harness import ScriptedModel, cite, run

_ARCHIVE = Path(__file__).parents[1] / "bench/data/reference-stack.tar.xz"
_CASE = "celery-broker-host"
_LABEL = (
    "Recording of a different outage. The model's turns are scripted, including one invented citation; "
    "the tools and checks ran on data captured from a test cluster."
)
_ANSWER = {
    "claims": [
        cite("The broker's address was edited, and billing-api was restarted with it.", "R2.1", "R2.2"),
        cite("billing-api cannot resolve redis-master.", "R1.1"),
        cite("The existing Service is named redis.", "R3.6"),
        cite("Redis ran out of memory.", "R4.1"),
    ],
    "cause": {
        "object": "ConfigMap/celery",
        "symptom": "S1",
        "sentence": "CELERY_BROKER_URL points to redis-master, a host that does not resolve.",
    },
}


async def record(bundle: Path) -> str:
    calls = [("summarise_logs", {"pod": "billing-api"}), ("list_recent_changes", {}), ("get_objects", {})]
    model = ScriptedModel(*calls, ("answer", _ANSWER), tokens=0)
    transcript = await run(await open_bundle_scope(load_bundle(bundle), None), model, "Why are invoices failing?")
    return transcript.model_copy(update={"recording": _LABEL}).model_dump_json(by_alias=True) + "\n"


@contextmanager
def unpack_bundle(case: str = _CASE) -> Iterator[Path]:
    with tempfile.TemporaryDirectory() as folder, tarfile.open(_ARCHIVE) as archive:
        archive.extractall(folder, [member for member in archive if case in member.name], filter="data")
        yield Path(folder, case, "bundle")


if __name__ == "__main__":
    with unpack_bundle() as unpacked:
        RECORDING.write_text(asyncio.run(record(unpacked)), encoding="utf-8")
