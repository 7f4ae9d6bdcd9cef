"""`python -m release.prune SITE_PACKAGES`: remove the parts of installed packages that the image never loads."""

import re
import sys
from pathlib import Path

_UNUSED = (
    # The client imports these typed classes lazily. `rehearse` validates manifests with kubernetes/client/models.
    "kubernetes/client/api/[a-z]*.py",
    "kubernetes/aio/client/api/[a-z]*.py",
    "kubernetes/aio/client/models/[a-z]*.py",
    # PDF reports need Pillow, but not its optional AVIF codec.
    "PIL/_avif.*.so",
    "pillow.libs/libavif*",
    *(f"**/*.{suffix}" for suffix in ("a", "c", "h", "pxd", "pyi", "pyx")),
)
_AWS_CALLERS = ("incident_commander/**/*.py", "botocore/credentials.py", "botocore/tokens.py")
_QUOTED_NAME = re.compile(r"""["']([a-z0-9-]+)(?=["'])""")


def list_unused(site_packages: Path) -> list[Path]:
    """Return typed Kubernetes clients, a codec, build files, and the models of AWS services that no caller names."""
    callers = (file for pattern in _AWS_CALLERS for file in site_packages.glob(pattern))
    named = {name for file in callers for name in _QUOTED_NAME.findall(file.read_text(encoding="utf-8"))}
    models = [file for file in site_packages.glob("botocore/data/*/*/*") if file.parents[1].name not in named]
    return [*models, *(file for pattern in _UNUSED for file in site_packages.glob(pattern))]


if __name__ == "__main__":
    for unused in list_unused(Path(sys.argv[1])):
        unused.unlink()
