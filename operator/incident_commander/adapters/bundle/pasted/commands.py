"""Commands of kubectl that stand above what they printed: whose it is, where it does not say so itself."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass, replace
from itertools import takewhile

from incident_commander.adapters.bundle.pasted.plain import straight

_ARROWS = "\u276f\u279c\u03bb\u2717"
"""What prompts end with besides ``$``, ``#``, ``%`` and ``>``."""
_BEFORE = rf"(?:^|[$#%>{_ARROWS}] *|{_ARROWS[1]} +\S+ +(?:git:\S+ +)?)"
"""The beginning of a line, or the end of a prompt; that of Oh My Zsh goes on with a folder and a branch."""
_KUBECTL = re.compile(
    rf"(?:{_BEFORE}|^\++ )(?:sudo |watch (?:-\S+ (?:\d+ )?)*)*(?:[\w.~/\\-]*[/\\])?"
    r"(?:(?:microk8s[ .]|k3s |minikube )?kubectl|kubecolor|oc|k)(?:\.exe)? (?P<rest>.+)"
)
"""Alone, behind a prompt such as ``me@host:~/shop$`` and ``PS C:\\Users\\me>``, or traced by a shell (``set -x``)."""
_TOOL = re.compile(
    rf"{_BEFORE}(?P<asked>flux get|argocd app (?:get|list)|helm (?:status|history|hist|list|ls))"
    r"(?P<rest>(?: .*)?)$"
)
_TOOLS = ("flux ", "argocd ", "helm ")
_ASKED = {
    "flux get": "get",
    "argocd app get": "describe applications.argoproj.io",
    "argocd app list": "get applications.argoproj.io",
    "helm status": "describe releases.helm.sh",
    "helm history": "get releases.helm.sh",
    "helm hist": "get releases.helm.sh",
    "helm list": "get releases.helm.sh",
    "helm ls": "get releases.helm.sh",
}
"""How kubectl would be asked for the same."""
_SOURCES = {
    "git": "gitrepositories",
    "helm": "helmrepositories",
    "chart": "helmcharts",
    "oci": "ocirepositories",
    "bucket": "buckets.source.toolkit.fluxcd.io",
    "repository": "imagerepositories",
    "policy": "imagepolicies",
    "update": "imageupdateautomations",
}
"""What stands behind ``flux get sources`` and ``flux get images``."""
_PROGRAMS = ("kubectl", "k ", "oc ", "kubecolor", ".exe ")
"""One of these is in each such line: a log has millions of others."""
_SHORTENED = re.compile(r"(?<!\S)--(?=\w\b)")
"""An option of one letter, whose dash an editor made longer."""
_JOINED = re.compile(r"(?<!\S)(-[nlo])(?=[^\s=])")
"""An option with its value: ``-nshop``."""
_VERBS = frozenset(("get", "describe", "logs", "events"))
_OTHER = re.compile(
    r"\++ (?:helm|kubectl) |"
    rf"[${_ARROWS}](?: .*)?$|\[?[\w.-]+@[\w.:~/-]+(?: [\w~/.-]+\]?)?[$#%>](?: .*)?$|(?:PS )?[A-Z]:\\[^>]*>"
)
"""A prompt with a command of another program, or with none. Of what a shell traces only what speaks to the cluster:
programs have such lines in their logs."""
_PROMPT = 120
"""Characters of a prompt, at most."""
_LONGEST = 1000
_WITH_VALUE = frozenset(
    [
        "-n",
        "--namespace",
        "-c",
        "--container",
        "-o",
        "--output",
        "-l",
        "--selector",
        "-L",
        "--label-columns",
        "--context",
        "--kubeconfig",
        "--cluster",
        "--user",
        "--tail",
        "--since",
        "--since-time",
        "--limit-bytes",
        "--field-selector",
        "--sort-by",
        "--for",
        "-f",
        "--filename",
        "--max-log-requests",
        "--server",
        "-s",
    ]
)


_FILTER = re.compile(r"\b(?:[ef]?grep|rg|awk|sed|head|tail|findstr|select-string|sls)\b", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Command:
    """What ``kubectl VERB ...`` was asked. Empty is what it does not say."""

    verb: str = ""
    kind: str = ""
    """As it was typed: ``po``, ``deployments.apps``."""
    name: str = ""
    namespace: str = ""
    container: str = ""
    previous: bool = False
    narrowed: bool = False
    """Whether only a part was asked for: by name, label or field, or through a filter."""
    labels: tuple[str, ...] = ()
    """Those that have columns of their own: ``-L app``."""
    home: str = ""
    """The namespace that another program looks at when it is told none."""
    selector: str = ""
    output: str = ""
    """What stands behind ``-o``."""
    visited: Command | None = None
    """The pod or workload of ``exec`` and ``top pod``, which print no objects."""

    @property
    def described(self) -> str:
        """The name of the one object that was to be described."""
        return self.name if self.verb == "describe" else ""


def command_in(line: str) -> Command | None:
    """The command in a line, an empty one where it is not of kubectl; None where there is no prompt either."""
    if len(line) > _LONGEST or not line or line[0].isspace():
        return None
    found = _KUBECTL.search(line) if any(name in line for name in _PROGRAMS) else None
    if found is not None and found.start() < _PROMPT:
        asked, _, piped = straight(found["rest"]).partition("|")
        typed = _SHORTENED.sub("-", asked)
        command = _parsed(_words(_JOINED.sub(r"\1 ", typed)))
        if command.verb in _VERBS:
            return replace(command, narrowed=True) if _FILTER.search(piped) else command
        visits = command.verb in ("exec", "rsh") or (command.verb == "top" and command.kind in ("po", "pod", "pods"))
        if visits and command.name and (_OTHER.match(line) or " -- " in typed):  # else it may be a sentence
            return Command(visited=command)
    tool = _TOOL.search(line) if any(name in line for name in _TOOLS) else None
    if tool is not None and tool.start() < _PROMPT:
        words = _plain(_words(straight(tool["rest"]).partition("|")[0]))
        home = "flux-system" if tool["asked"].startswith("flux") else ""
        return replace(_parsed([*_ASKED[tool["asked"]].split(), *words]), home=home)
    return Command() if _OTHER.match(line) else None


def _plain(words: list[str]) -> list[str]:
    """``sources git`` is a kind."""
    if len(words) > 1 and words[0] in ("source", "sources", "image", "images"):
        return [_SOURCES.get(words[1], words[1]), *words[2:]]
    return words


def _words(text: str) -> list[str]:
    try:
        return shlex.split(text, comments=True)
    except ValueError:
        return text.split()


def _parsed(words: list[str]) -> Command:
    """``logs`` and ``exec`` take ``POD`` or ``TYPE/NAME``; ``-f`` of ``logs`` is ``--follow``, and has no value.

    ``pkg/cmd/logs/logs.go`` and ``pkg/cmd/exec/exec.go`` in https://github.com/kubernetes/kubectl
    """
    options: dict[str, str] = {}
    named: list[str] = []
    rest = takewhile(lambda word: word != "--", words)
    for word in rest:
        key, equals, value = word.partition("=")
        if not word.startswith("-"):
            named.append(word)
        elif equals or key not in _WITH_VALUE or (key == "-f" and "logs" in named):
            options[key] = value
        else:
            options[key] = next(rest, "")
    verb, *about = named[1:] if named[:2] == ["adm", "top"] else named or [""]
    if verb in ("logs", "exec", "rsh"):
        kind, slash, name = (about[0] if about else "").rpartition("/")
        about = [kind if slash else "pod", name, *about[1:]]
    elif about and "/" in about[0]:
        about = about[0].split("/", 1)
    return Command(
        verb=verb,
        kind=about[0] if about else "",
        name=about[1] if len(about) > 1 else "",
        namespace=options.get("-n", options.get("--namespace", "")),
        container=options.get("-c", options.get("--container", about[2] if verb == "logs" and len(about) > 2 else "")),
        labels=tuple(filter(None, options.get("-L", options.get("--label-columns", "")).split(","))),
        selector=options.get("-l", options.get("--selector", "")),
        output=options.get("-o", options.get("--output", "")),
        previous="-p" in options or "--previous" in options,
        narrowed=len(about) > 1 or not options.keys().isdisjoint(("-l", "--selector", "--field-selector", "--for")),
    )
