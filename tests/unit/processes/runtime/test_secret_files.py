"""Every reader of a credential file has the shared reader's checks."""

from pathlib import Path

import pytest

from incident_commander._adapters.destinations import webhook
from incident_commander._adapters.options import read_secret
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.secret_files import SecretFileError, read_secret_file
from incident_commander._processes.console.identity import settings as console
from incident_commander.errors import IncidentCommanderError

READERS = {
    "driver": lambda path: read_secret({"keyFile": str(path)}, "keyFile"),
    "webhook": lambda path: webhook._build_headers({"tokenFile": str(path)}, "key"),
    "prometheus": lambda path: PrometheusAccess(token_file=path).read_headers(),
}


@pytest.mark.parametrize(
    ("content", "message"),
    [(b"opaque0\nX-Other: a\n", "holds more than one line"), (b"opaque0\xff", "line 1 is not UTF-8 text")],
)
@pytest.mark.parametrize("name", READERS)
def test_a_malformed_token_is_refused_without_quoting_it(name, content, message, tmp_path):
    (path := tmp_path / "token").write_bytes(content)
    with pytest.raises((IncidentCommanderError, SecretFileError), match=f"{path} .*{message}") as error:
        READERS[name](path)
    assert "opaque0" not in str(error.value)


def test_an_endless_file_is_refused():
    with pytest.raises(SecretFileError, match="the file has more than"):
        read_secret_file(Path("/dev/zero"))


def test_an_empty_file_is_refused_only_where_the_credential_is_required(tmp_path):
    (path := tmp_path / "token").write_text("\n")
    with pytest.raises(IncidentCommanderError, match="is empty"):
        READERS["driver"](path)
    assert READERS["webhook"](path)["Authorization"] == READERS["prometheus"](path)["Authorization"] == "Bearer "


def test_the_console_accepts_one_session_key_per_line(tmp_path):
    (path := tmp_path / "keys").write_text("new\nold\n")
    assert console.read_secret("session_key_file", path) == "new\nold"
