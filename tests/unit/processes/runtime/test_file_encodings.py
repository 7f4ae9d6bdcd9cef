"""Settings and credential files give the same result in every encoding that an editor or a shell writes."""

import pytest

from incident_commander._adapters.destinations import webhook
from incident_commander._adapters.options import read_secret
from incident_commander._processes.console.identity import settings as console
from incident_commander._processes.runtime.destinations import load_destinations
from incident_commander._processes.runtime.event_sinks import load_sinks
from incident_commander._processes.runtime.language_models import load_limits
from incident_commander.errors import ConfigurationError
from incident_commander.settings import Settings

READERS = {
    "secret": ("a-token", lambda path: read_secret({"keyFile": str(path)}, "keyFile")),
    "console secret": ("a-token", lambda path: console.read_secret("client_secret_file", path)),
    "webhook token": ("a-token", lambda path: webhook._build_headers({"tokenFile": str(path)}, "key")),
    "webhook URL": ("https://hooks.example/a", lambda path: webhook._load_url({"urlFile": str(path)})),
    "sinks": ("log: {type: file, path: /audit/events.jsonl}", lambda path: list(load_sinks(path))),
    "destinations": (
        "team: {type: webhook, url: 'https://hooks.example/a'}",
        lambda path: list(load_destinations(Settings(notify_destinations_file=path))),
    ),
    "models": ("limits: {}", lambda path: load_limits(Settings(language_models_file=path))),
}


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le"])
@pytest.mark.parametrize("name", READERS)
def test_the_encoding_does_not_change_the_result(name, encoding, tmp_path):
    text, read = READERS[name]
    plain, encoded = tmp_path / "plain", tmp_path / "encoded"
    plain.write_text(f"{text}\n")
    encoded.write_bytes(f"{text}\r\n".encode(encoding))
    assert read(encoded) == read(plain)


@pytest.mark.parametrize("name", ["secret", "console secret", "sinks", "destinations", "models"])
def test_invalid_bytes_are_refused_rather_than_replaced(name, tmp_path):
    text, read = READERS[name]
    (path := tmp_path / "file").write_bytes(text.encode() + b"\xff")
    with pytest.raises(ConfigurationError, match="is not UTF-8 text; save the file as UTF-8"):
        read(path)
