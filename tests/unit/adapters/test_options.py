"""Secret files are read however an editor or shell saved them, and errors never reveal a secret."""

import pytest

from incident_commander._adapters.options import read_secret
from incident_commander.errors import ConfigurationError


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
@pytest.mark.parametrize("ending", ["", "\n", "\r\n"])
def test_the_encoding_and_line_ending_do_not_change_the_secret(tmp_path, encoding, ending):
    (path := tmp_path / "key").write_bytes(f"opaque-key{ending}".encode(encoding))
    assert read_secret({"apiKeyFile": str(path)}, "apiKeyFile") == "opaque-key"


def test_a_path_may_start_at_the_home_directory(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / "key").write_text("opaque-key")
    assert read_secret({"apiKeyFile": "~/key"}, "apiKeyFile") == "opaque-key"


@pytest.mark.parametrize("secret", ["opaque0credential", "https://chat.example/hooks/opaque0credential", "~opaque0"])
def test_a_secret_in_place_of_its_path_is_not_repeated(secret):
    with pytest.raises(ConfigurationError, match="must be the path of a file") as error:
        read_secret({"tokenFile": secret}, "tokenFile")
    assert "opaque0" not in str(error.value)


def test_a_missing_file_is_named(tmp_path):
    with pytest.raises(ConfigurationError, match=f"{tmp_path}/absent cannot be read"):
        read_secret({"tokenFile": f"{tmp_path}/absent"}, "tokenFile")
