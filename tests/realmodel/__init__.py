"""Small models that really answer, served on loopback by llama.cpp as OpenAI's API: one writes, one embeds texts.

`python -m tests.realmodel` gets all into ~/.cache/incident-commander, once: llama.cpp from conda-forge by
micromamba or conda, and the models from Hugging Face. `make test-all` does so in the background.
"""

import contextlib
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from e2e.cluster.parts.processes import answers
from tests import programs
from tests.ports import free_port

FOLDER = Path.home() / ".cache" / "incident-commander" / "llama.cpp"
_SERVER = FOLDER / "bin" / "llama-server"
_MODEL, _EMBEDDING_MODEL = FOLDER / "model.gguf", FOLDER / "embedding-model.gguf"
_CONVERTERS = {_MODEL: "gguf_file.py", _EMBEDDING_MODEL: "embedding_file.py"}
# The likeliest word each time, so that the same question gets the same answer.
_WRITES = "--ctx-size 1024 --parallel 1 --temp 0"
# The model's own chat template has no tools.
_TEMPLATE = Path(__file__).with_name("chat.jinja")
_EMBEDS = "--embedding"
ADVICE = "install micromamba (https://mamba.readthedocs.io), then run `python -m tests.realmodel`"


def there() -> bool:
    """A file appears when it is whole, and the folder with the first model in it."""
    return _MODEL.exists() and _EMBEDDING_MODEL.exists()


def get(progress: Callable[[str], None] = print) -> None:
    """Get what is missing, or say why not."""
    if there():
        return
    program = _installer()
    if program is None:
        progress(f"no language model: {ADVICE}")
        return
    FOLDER.parent.mkdir(parents=True, exist_ok=True)
    began = time.monotonic()
    # Packages are linked from there, so that they take no room once it is gone.
    with tempfile.TemporaryDirectory(dir=FOLDER.parent, prefix="llama.cpp-") as folder:
        tools, made = Path(folder) / "tools", Path(folder) / FOLDER.name
        try:
            _install(program, folder, tools, "gguf", "huggingface_hub")
            if not FOLDER.exists():
                _install(program, folder, made, "llama.cpp")
                _convert(tools, _MODEL, made)
                made.rename(FOLDER)  # its programs find their libraries by where they are themselves
            _convert(tools, _EMBEDDING_MODEL, Path(folder)).rename(_EMBEDDING_MODEL)
        except (subprocess.CalledProcessError, OSError) as error:
            if not there():  # by somebody else meanwhile
                progress(f"no language model: {error}")
            return
    progress(f"{FOLDER} after {time.monotonic() - began:.0f} s")


def _installer() -> str | None:
    """GitHub's machines have conda beside PATH."""
    places = os.pathsep.join([os.environ["PATH"], str(Path(os.environ.get("CONDA", "/usr/share/miniconda")) / "bin")])
    return shutil.which("micromamba", path=places) or shutil.which("conda", path=places)


def _install(program: str, packages_in: str, where: Path, *packages: str) -> None:
    environment = {**os.environ, "MAMBA_ROOT_PREFIX": packages_in, "CONDA_PKGS_DIRS": f"{packages_in}/pkgs"}
    options = ["--yes", "--quiet", "--prefix", str(where), "--override-channels", "--channel", "conda-forge"]
    subprocess.run([program, "create", *options, *packages], env=environment, check=True)


def _convert(tools: Path, model: Path, where: Path) -> Path:
    file = where / model.name
    subprocess.run([tools / "bin" / "python", Path(__file__).with_name(_CONVERTERS[model]), file], check=True)
    return file


@contextlib.contextmanager
def serving(*, embeddings: bool = False) -> Iterator[str]:
    """The address of its API. Where it is not to be had the test skips; with CI=true it fails."""
    programs.wait()
    in_ci = os.environ.get("CI") == "true"
    if in_ci:
        get()
    if not there():
        assert not in_ci, f"no language model: {ADVICE}"
        pytest.skip(f"no language model: {ADVICE}")
    with served(embeddings=embeddings) as address:
        yield address


@contextlib.contextmanager
def served(*, embeddings: bool) -> Iterator[str]:
    """The same of one that is there."""
    port = free_port()
    model, more = (_EMBEDDING_MODEL, _EMBEDS) if embeddings else (_MODEL, _WRITES)
    options = f"--host 127.0.0.1 --port {port} --threads 2 --no-webui {more}".split()
    with tempfile.TemporaryFile() as log:
        # Threads that wait for each other leave the processor to others meanwhile.
        environment = {**os.environ, "OMP_WAIT_POLICY": "PASSIVE"}
        command = [_SERVER, "--model", model, *options, *([] if embeddings else ["--chat-template-file", _TEMPLATE])]
        server = subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT, env=environment)
        try:
            address = f"http://127.0.0.1:{port}"
            while not answers(f"{address}/health"):
                if server.poll() is not None:
                    log.seek(0)
                    raise AssertionError(f"llama-server ended: {log.read().decode(errors='replace')[-2000:]}")
                time.sleep(0.05)
            yield f"{address}/v1"
        finally:
            server.kill()
            server.wait()
