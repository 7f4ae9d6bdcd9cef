"""Measure ``diagnose bundle`` on generated dumps of a usual size and of ten times that size."""

import io
import json
import os
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from pathlib import Path

import yaml

from tests.unit.agents.diagnosis.builders import NS, crash_looping, deployment, pod, replica_set, running

_PODS_PER_NAMESPACE, _LOG_LINES = 20, 1000


def generate_files(pod_count: int, suffix: str) -> Iterator[tuple[str, str]]:
    """Yield the paths and contents of a dump in which one pod lacks an environment variable."""
    log = "".join(
        f"INFO request id={n * 2654435761:x} path=/api/orders/{n} status=200 ms={n % 90}\n" for n in range(_LOG_LINES)
    )
    for number in range(pod_count // _PODS_PER_NAMESPACE):
        namespace, objects = f"team-{number}", []
        for index in range(_PODS_PER_NAMESPACE):
            name, is_ready = f"app-{number}-{index}", bool(number or index)
            owner = deployment(name, replicas=1, ready=int(is_ready))
            revision = replica_set(owner, "6d4b75cb6d", replicas=1, ready=int(is_ready))
            member = pod(revision, "abcde", running(name) if is_ready else crash_looping(name))
            member["metadata"]["annotations"] = {f"example.com/key-{n}": f"value-{n}" for n in range(150)}
            objects += [owner, revision, member]
            error = "" if is_ready else "Error: environment variable LEDGER_URL is not set\n"
            yield f"{namespace}/{member['metadata']['name']}/current.log", log + error
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}, indent=2)
        text = text.replace(f'"{NS}"', f'"{namespace}"')
        yield (
            f"{namespace}/all.{suffix}",
            text if suffix == "json" else yaml.dump(json.loads(text), Dumper=yaml.CSafeDumper),
        )


def measure(pod_count: int, suffix: str) -> str:
    """Diagnose a generated tar.gz in a child process and describe the resources it used."""
    with tempfile.TemporaryDirectory() as folder:
        path, size = Path(folder) / "dump.tar.gz", 0
        with tarfile.open(path, "w:gz", compresslevel=1) as archive:
            for name, text in generate_files(pod_count, suffix):
                member = tarfile.TarInfo(name)
                member.size, size = len(text), size + len(text)
                archive.addfile(member, io.BytesIO(text.encode()))
        command = [str(Path(sys.executable).with_name("incident-commander")), "diagnose", "bundle", str(path)]
        report = Path(folder) / "report"
        with report.open("wb") as output, subprocess.Popen(command, stdout=output) as child:
            usage = os.wait4(child.pid, 0)[2]
        return (
            f"{pod_count} pods, {suffix}, {size / 2**20:.0f} MiB: {usage.ru_utime + usage.ru_stime:.1f} CPU seconds, "
            f"{usage.ru_maxrss / 1024:.0f} MiB peak, cause found: {'LEDGER_URL' in report.read_text()}"
        )


if __name__ == "__main__":
    for case in ((200, "json"), (2000, "json"), (2000, "yaml")):
        print(measure(*case), flush=True)
