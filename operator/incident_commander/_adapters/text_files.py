"""Reading of settings and credential files."""

import errno
import io
from pathlib import Path

from incident_commander._facts.text.decoding import decode_text

_MAX_FILE_BYTES = 32 * 1024 * 1024


def read_text_file(path: Path) -> str:
    """Return a file's text with Unix line endings. Raises ``OSError``, also if the file is not text."""
    with path.open("rb") as file:
        content = file.read(_MAX_FILE_BYTES + 1)  # A device or a pipe reports no size and may never end.
    if len(content) > _MAX_FILE_BYTES:
        raise OSError(errno.EFBIG, f"the file has more than {_MAX_FILE_BYTES} bytes", str(path))
    try:
        return io.StringIO(decode_text(content), newline=None).read()
    except UnicodeError as error:
        raise OSError(errno.EILSEQ, str(error), str(path)) from None
