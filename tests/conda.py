"""Installs programs from conda-forge into the cache. `python -m tests.conda PACKAGE...` prints their bin directory."""

import fcntl
import os
import shutil
import subprocess
import sys
from pathlib import Path


def install_packages(*packages: str) -> Path:
    """Return the conda prefix with the packages, creating it on first use."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "incident-commander"
    prefix = cache / "-".join(packages).replace("==", "-")
    cache.mkdir(parents=True, exist_ok=True)
    with (cache / f"{prefix.name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Several test workers may need the same packages.
        if not (prefix / ".installed").exists():
            installer = next(filter(None, map(shutil.which, ("micromamba", "mamba", "conda"))), None)
            if installer is None:
                raise FileNotFoundError(f"installing {', '.join(packages)} needs micromamba, mamba or conda on PATH")
            options = ["--yes", "--quiet", "--override-channels", "--channel", "conda-forge"]
            subprocess.run([installer, "create", "--prefix", prefix, *options, *packages], check=True, stdout=2)
            (prefix / ".installed").touch()
    return prefix


if __name__ == "__main__":
    try:
        sys.stdout.write(f"{install_packages(*sys.argv[1:]) / 'bin'}\n")
    except FileNotFoundError as error:
        sys.exit(str(error))
