"""Download the packages and insert made-up secrets into their configuration files."""

import random
import re
import string
import subprocess
import tomllib
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

_DISABLED_SETTING = re.compile(r"^([ \t]*)[#;](?= ?[A-Za-z][\w.-]* ?=|[A-Za-z][\w.-]* \S+$) ?", re.MULTILINE)


def _make_word(rng: random.Random) -> str:
    return "".join(rng.choice("bdfgklmnprstvz") + rng.choice("aeiou") for _ in range(3))


STYLES: dict[str, Callable[[random.Random], str]] = {
    "generated": lambda rng: "".join(rng.choices(string.ascii_letters + string.digits, k=20)),
    "hexadecimal": lambda rng: rng.randbytes(16).hex(),
    "words": lambda rng: f"{_make_word(rng)}-{_make_word(rng)}",
    "word and digits": lambda rng: f"{_make_word(rng).capitalize()}{rng.randrange(10, 100)}!",
}


@dataclass(frozen=True, slots=True)
class Secret:
    """A made-up secret, and the setting that holds it."""

    value: str
    style: str
    setting: str


@dataclass(frozen=True, slots=True)
class Sample:
    """A package's files by ConfigMap key, without and with the secrets."""

    package: str
    original: dict[str, str]
    seeded: dict[str, str]
    secrets: list[Secret]


def build_samples(packages: Path, cache: Path, seed: int) -> list[Sample]:
    """Return a sample for each entry of the file ``packages``. Packages that ``cache`` lacks are downloaded."""
    samples = []
    for package, entry in tomllib.loads(packages.read_text()).items():
        files = _read_files(_extract(package, cache), entry["files"])
        samples.append(insert_secrets(package, files, entry["credentials"], random.Random(f"{seed} {package}")))
    return samples


def insert_secrets(package: str, files: dict[str, str], settings: Sequence[str], rng: random.Random) -> Sample:
    """Insert each setting into the first file at random lines, once for each style of secret."""
    secrets = [Secret(make(rng), style, setting) for setting in settings for style, make in STYLES.items()]
    key, text = next(iter(files.items()))
    lines = text.split("\n")
    for secret in secrets:
        lines.insert(rng.randrange(len(lines)), secret.setting.replace("@@", secret.value))
    return Sample(package, files, files | {key: "\n".join(lines)}, secrets)


def _extract(package: str, cache: Path) -> Path:
    root = cache / package
    if not root.is_dir():
        if not any(cache.glob(f"{package}_*.deb")):
            subprocess.run(["apt-get", "download", package], cwd=cache, check=True)
        subprocess.run(["dpkg", "-x", max(cache.glob(f"{package}_*.deb")), root], check=True)
    return root


def _read_files(root: Path, patterns: Sequence[str]) -> dict[str, str]:
    """Read the files and enable their commented-out settings, because some packages ship nothing else."""
    files: dict[str, str] = {}
    for pattern in patterns:
        if not (paths := sorted(root.glob(pattern))):
            raise FileNotFoundError(f"{root.name} has no file {pattern}; packages.toml describes Debian 12")
        for path in paths:
            files[f"{len(files)}-{path.name}"] = _DISABLED_SETTING.sub(r"\1", path.read_text(errors="replace"))
    return files
