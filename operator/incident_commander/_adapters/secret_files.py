"""Reading of files that hold a credential. They are read on each use, so that rotation needs no restart."""

from pathlib import Path

from incident_commander._adapters.text_files import read_text_file


class SecretFileError(OSError):
    """A credential file is unusable. ``problem`` is a predicate, such as "is empty", and never quotes the content."""

    def __init__(self, path: Path, problem: str) -> None:
        super().__init__(f"{path} {problem}")
        self.problem = problem


def read_secret_file(path: Path, *, allow_empty: bool = False, allow_lines: bool = False) -> str:
    """Return a file's text without surrounding white space. Raises ``SecretFileError``."""
    try:
        secret = read_text_file(path.expanduser()).strip()
    except OSError as error:
        raise SecretFileError(path, f"cannot be read: {error.strerror}") from None
    except ValueError, RuntimeError:  # a null character, or the home directory of an unknown user
        raise SecretFileError(path, "cannot be read: the path is invalid") from None
    if not secret and not allow_empty:
        raise SecretFileError(path, "is empty")
    if not secret.isprintable() and not allow_lines:
        raise SecretFileError(path, "holds more than one line, or a control character")
    return secret
