"""`python -m generators.investigation`: record the demo's investigation.

The model's turns are a script. The tools and checks are the real ones, and run on a recording of the reference stack.
"""

from __future__ import annotations

import asyncio
import tarfile
import tempfile
from pathlib import Path

from incident_commander.cli.investigate.scopes import load_bundle, open_bundle_scope
from incident_rehearsal.demo.investigation import RECORDING
from release.archives import extract_tar
from tests.unit.investigation.harness import ScriptedModel, claim, run

_ARCHIVE = Path(__file__).parents[1] / "bench/data/reference-stack.tar.xz"
_CASE = "celery-broker-host"
_LABEL = (
    "Recording of a different outage. The model's turns are scripted, including one false claim; "
    "the tools and checks ran on data captured from a test cluster."
)
_ANSWER = {
    "claims": [
        claim(
            "CELERY_BROKER_URL in ConfigMap celery was edited at 10:41:53.",
            "R2",
            "edited by kubectl-patch: data.CELERY_BROKER_URL",
        ),
        claim("billing-api was restarted at 10:41:53.", "R2", "rolled out revision 2"),
        claim("billing-api cannot resolve redis-master.", "R1", "Name or service not known"),
        claim("The existing Service is named redis.", "R3", "billing-api, redis, worker"),
        claim("Redis ran out of memory.", "R1", "OOM command not allowed"),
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


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder, tarfile.open(_ARCHIVE) as archive:
        extract_tar(archive, folder, [member for member in archive if _CASE in member.name])
        RECORDING.write_text(asyncio.run(record(Path(folder, _CASE, "bundle"))), encoding="utf-8")
