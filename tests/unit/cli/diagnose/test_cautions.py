"""Every format of ``diagnose`` shows a possible migration beside the rollback command."""

import json

import pytest

from tests.unit.agents.diagnosis.analysers.running.test_crashes import rolled_out
from tests.unit.agents.diagnosis.builders import NS, container, crash_looping, meta
from tests.unit.cli.diagnose.test_diagnose import run
from tests.unit.facts.bundles.folders import bundle, write


@pytest.fixture
def doubtful(tmp_path):
    """A crashing release, and a migration Job that may belong to it."""
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    job = {"apiVersion": "v1", "kind": "Pod", "metadata": meta("schema-x7k2p", age=500)}
    job |= {"spec": {"containers": [container("job", "flyway/flyway:10")]}, "status": {"phase": "Succeeded"}}
    root = bundle(tmp_path, web, *objects, job)
    write(root, f"logs/{NS}/schema-x7k2p/job.log", 'Successfully applied 1 migration to schema "public"\n')
    return str(root)


@pytest.mark.parametrize("output", ["text", "wide", "markdown"])
def test_the_doubt_precedes_the_rollback(doubtful, output):
    text = " ".join(run("bundle", doubtful, "-o", output).stdout.split())
    assert 0 <= text.find("this release may have migrated data: ") < text.find("kubectl rollout undo")


def test_the_document_has_the_doubt_beside_the_command(doubtful):
    report = json.loads(run("bundle", doubtful, "-o", "json").stdout)
    top = report["hypotheses"][0]
    assert "rollout undo" in top["command"]
    assert top["facts"]["migrationUnknown"] in top["caution"] == report["caution"]
