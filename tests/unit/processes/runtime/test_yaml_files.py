"""Every reader of a user's YAML file has the shared loader's limits and errors."""

import pytest

from incident_commander._adapters.kubernetes import kubeconfig
from incident_commander._cli.work import memory
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.mixed import parse_documents
from incident_commander._facts.rules.loader import load_file
from incident_commander._fixes.planning.runbooks import load_text
from incident_commander._processes.runtime.drivers import read_yaml
from incident_commander._processes.scanner.config import load_config
from incident_commander.errors import ConfigurationError, IncidentCommanderError


def raise_rule_error(path):
    raise next(load_file(path))


READERS = {
    "bundle": lambda path: parse_documents(path.name, path.read_bytes(), is_json=False),
    "driver options": lambda path: read_yaml(path.read_text()),
    "kubeconfig": kubeconfig._load,
    "memory store": memory._open_service,
    "rules": raise_rule_error,
    "runbooks": lambda path: load_text(path.read_text(), path.name),
    "scanner": load_config,
}


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a: " + "[" * 100 + "]" * 100, "nested more than 64 levels"),
        ("a: &x [*x]", "line 1, column 8: the alias has no anchor"),
        (f"a: &a {'x' * 256_000}\nb: [{'*a, ' * 2_000}]", r"has more than \d+ keys and values"),
        ("a: 1\npassword: 'opaque0", "line 2, column"),
        ("a:\n\u00a0\u00a0b: 1", "NO-BREAK SPACE"),
    ],
    ids=["depth", "recursion", "aliases", "syntax", "confusable"],
)
@pytest.mark.parametrize("name", READERS)
def test_a_malformed_file_is_refused_without_quoting_it(name, text, message, tmp_path):
    (path := tmp_path / "file.yaml").write_text(text)
    with pytest.raises((IncidentCommanderError, BundleFileError), match=message) as error:
        READERS[name](path)
    assert "opaque0" not in str(error.value)


@pytest.mark.parametrize("text", ["port: 587\ntls: true", '{"port": 587, "tls": true}', "{port: !!int 587, tls: true}"])
def test_driver_options_keep_their_spelling(text):
    assert read_yaml(text) == {"port": "587", "tls": "true"}


def test_a_second_document_of_options_is_not_ignored():
    with pytest.raises(ConfigurationError, match="expected one document, but found 2"):
        read_yaml("a: 1\n---\nb: 2")


def test_json_in_a_bundles_yaml_file_yields_no_unpaired_surrogate():
    assert parse_documents("a.yaml", rb'{"a": "\ud800"}', is_json=False) == [{"a": "\ufffd"}]
