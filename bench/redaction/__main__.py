"""Count the secrets that redaction misses and the harmless settings that it hides: python -m bench.redaction."""

import argparse
import asyncio
import json
import sys
import tempfile
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import yaml

from bench.redaction.corpus import Sample, build_samples
from bench.redaction.scoring import list_hidden_settings, list_leaks, list_settings
from incident_agents._investigation.tools.support.manifests import read_manifests
from incident_commander._cli.investigate.scopes import load_bundle, open_bundle_scope
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander.api.kinds import CONFIG_MAP

MAX_HIDDEN_RATIO = 0.03
_PACKAGES = Path(__file__).with_name("packages.toml")
_COLUMNS = ("secrets", "shown", "stored", "settings", "hidden")


def read_as_assistant(files: dict[str, str]) -> dict[str, str]:
    """Return the files as ``mcp --show-configuration`` shows them."""
    config_map = CONFIG_MAP.body(metadata={"name": "settings", "namespace": "shop"}, data=files)
    listing = {"apiVersion": "v1", "kind": "List", "items": [config_map]}
    about = {"version": 1, "capturedAt": "2026-01-01T00:00:00Z", "namespaces": ["shop"], "source": "benchmark"}
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "objects").mkdir()
        Path(folder, "objects", "configmaps.json").write_text(json.dumps(listing))
        Path(folder, "bundle.json").write_text(json.dumps(about))
        scope = asyncio.run(open_bundle_scope(load_bundle(Path(folder)), "shop", shows_configuration=True))
        result = asyncio.run(read_manifests(scope, "configmap/settings"))
    return dict(yaml.safe_load("".join(row.value for row in result.rows))["data"])


def measure(sample: Sample, *, is_verbose: bool) -> Counter[str]:
    """Redact one package's files for an assistant and for the change journal, and count the errors."""
    shown = read_as_assistant(sample.seeded)
    stored = redact_object(CONFIG_MAP, {"data": sample.seeded}, Redactor())["data"]
    leaks = {"shown": list_leaks(sample, shown), "stored": list_leaks(sample, stored)}
    hidden = list_hidden_settings(sample, shown)
    if is_verbose:
        for place, secrets in leaks.items():
            for secret in secrets:
                print(f"  {place}: {secret.setting.strip()} ({secret.style})")
        for line in hidden:
            print(f"  hidden: {line.strip()}")
    settings = sum(len(list_settings(text)) for text in sample.original.values())
    counts = {place: len(secrets) for place, secrets in leaks.items()}
    return Counter(secrets=len(sample.secrets), settings=settings, hidden=len(hidden), **counts)


def _format_row(name: str, cells: Sequence[object]) -> str:
    return f"{name:22}" + "".join(f"{cell!s:>10}" for cell in cells)


def main(arguments: Sequence[str]) -> int:
    """Print the counts. Return 0 if an assistant sees no secret and at least 97% of the settings."""
    parser = argparse.ArgumentParser(prog="python -m bench.redaction", description=__doc__)
    parser.add_argument("--cache", type=Path, default=Path("out/debian-packages"), help="directory for the downloads")
    parser.add_argument("--packages", type=Path, default=_PACKAGES, help="file of packages and credential settings")
    parser.add_argument("--seed", type=int, default=1, help="seed of the secrets and their positions")
    parser.add_argument("--verbose", action="store_true", help="print each leak and each hidden setting")
    options = parser.parse_args(arguments)
    options.cache.mkdir(parents=True, exist_ok=True)
    samples, total = build_samples(options.packages, options.cache, options.seed), Counter[str]()
    print(_format_row("package", _COLUMNS))
    for sample in samples:
        counts = measure(sample, is_verbose=options.verbose)
        print(_format_row(sample.package, [counts[column] for column in _COLUMNS]), flush=True)
        total.update(counts)
    ratio = total["hidden"] / total["settings"]
    print(_format_row("total", [total[column] for column in _COLUMNS]), f"({ratio:.1%})")
    return int(total["shown"] > 0 or ratio > MAX_HIDDEN_RATIO)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
