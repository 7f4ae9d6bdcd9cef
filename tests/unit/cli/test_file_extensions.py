"""The case of a file's extension does not change how the file is read."""

import pytest

from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander._facts.rules.validation import compile_files
from incident_commander.api import kinds
from tests.unit.facts.bundles.test_dumps import CONTAINER, ERROR, NAME, NS, POD, dump_list, pack


@pytest.mark.parametrize("name", ["rule.YAML", "rule.Yml", "rule.JSON"])
def test_rule_files(tmp_path, name):
    spec = {"pattern": "LEDGER-423", "meaning": "The period is locked", "examples": {"match": ["LEDGER-423"]}}
    (tmp_path / name).write_text(str(kinds.DIAGNOSIS_RULE.body(metadata={"name": "locked"}, spec=spec)))
    for path in (tmp_path, tmp_path / name):
        rules, errors = compile_files(path)
        assert (len(rules), errors) == (1, [])


@pytest.mark.parametrize("read", [Bundle, open_bundle])
@pytest.mark.parametrize("objects", ["objects/pods.JSON", "pods.JSON"])
def test_bundle_files(tmp_path, read, objects):
    log = f"logs/{NS}/{NAME}/{CONTAINER}.previous.LOG"
    bundle = read(pack(tmp_path, {objects: dump_list("Pod", POD), log: ERROR, "extra/top.TXT": "busy"}))
    assert [(ref.previous, bundle.log_end(ref, 1000)) for ref in bundle.log_places()] == [(True, ERROR)]
    assert bundle.notes() == {"top": "busy"}
