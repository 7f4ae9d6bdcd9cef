"""Parsing of pasted command lines, which identify the output that follows them."""

import re
import shlex
from dataclasses import dataclass, replace
from itertools import takewhile

from incident_commander._facts.bundles.pasted.plain import normalise_punctuation
from incident_commander._lazy_regex import compile_lazily

_ARROWS = "\u276f\u279c\u03bb\u2717"
"""Prompt terminators other than ``$``, ``#``, ``%`` and ``>``."""
_BEFORE = rf"(?:^|[$#%>{_ARROWS}] *|{_ARROWS[1]} +\S+ +(?:git:\S+ +)?)"
"""The start of a line or the end of a prompt, including Oh My Zsh's directory and branch."""
_KUBECTL = compile_lazily(
    rf"(?:{_BEFORE}|^\++ )(?:sudo |watch (?:-\S+ (?:\d+ )?)*)*(?:[\w.~/\\-]*[/\\])?"
    r"(?:(?:microk8s[ .]|k3s |minikube )?kubectl|kubecolor|oc|k)(?:\.exe)? (?P<rest>.+)"
)
"""Alone, behind a prompt such as ``me@host:~/shop$`` and ``PS C:\\Users\\me>``, or traced by a shell (``set -x``)."""
_TOOL = compile_lazily(
    rf"{_BEFORE}(?P<asked>flux get|argocd app (?:get|list)|helm (?:status|history|hist|list|ls))"
    r"(?P<rest>(?: .*)?)$"
)
_TOOLS = ("flux ", "argocd ", "helm ")
_KUBECTL_EQUIVALENTS = {
    "flux get": "get",
    "argocd app get": "describe applications.argoproj.io",
    "argocd app list": "get applications.argoproj.io",
    "helm status": "describe releases.helm.sh",
    "helm history": "get releases.helm.sh",
    "helm hist": "get releases.helm.sh",
    "helm list": "get releases.helm.sh",
    "helm ls": "get releases.helm.sh",
}
"""The equivalent kubectl arguments for each tool's command."""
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
"""Resources by subcommand of ``flux get sources`` and ``flux get images``."""
_KUBECTL_NAMES = ("kubectl", "k ", "oc ", "kubecolor", ".exe ")
"""A cheap prefilter that avoids running the regex on every log line."""
_SHORTENED = compile_lazily(r"(?<!\S)--(?=\w\b)")
"""The dash of a short option that an editor turned into a long dash."""
_JOINED = compile_lazily(r"(?<!\S)(-[nlo])(?=[^\s=])")
"""An option with its value: ``-nshop``."""
_VERBS = frozenset(("get", "describe", "logs", "events"))
_OTHER_PROMPT = compile_lazily(
    r"\++ (?:helm|kubectl) |"
    rf"[${_ARROWS}](?: .*)?$|\[?[\w.-]+@[\w.:~/-]+(?: [\w~/.-]+\]?)?[$#%>](?: .*)?$|(?:PS )?[A-Z]:\\[^>]*>"
)
"""A prompt with any other command or none. Only helm and kubectl shell traces match, since logs contain others."""
_ALIAS = compile_lazily(
    rf"{_BEFORE}(?:sudo |\w+=\S+ )*(?!docker|podman|nerdctl|crictl|helm|flux|argo|velero|minikube|kind |etcdctl|redis)"
    r"[\w./-]+ (?P<rest>(?:-\S+ (?:[^-\s]\S* )?){0,6}(?:get|describe|logs) .+)"
)
"""An alias or wrapper that is called with kubectl's arguments. The excluded tools have such subcommands too."""
_MAX_PROMPT_LENGTH = 120
"""Characters of a prompt, at most."""
_MAX_LINE_LENGTH = 1000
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


_PLACEHOLDER = compile_lazily(r"[$`<{%]")
"""Marks a shell variable, command substitution or ``<pod>`` in place of a name."""
_FILTER = compile_lazily(r"\b(?:[ef]?grep|rg|awk|sed|head|tail|findstr|select-string|sls)\b", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Command:
    """A parsed ``kubectl VERB ...`` command. Omitted arguments are empty."""

    verb: str = ""
    kind: str = ""
    """As it was typed: ``po``, ``deployments.apps``."""
    name: str = ""
    namespace: str = ""
    container: str = ""
    previous: bool = False
    narrowed: bool = False
    """Whether a name, selector or pipe filtered the output."""
    labels: tuple[str, ...] = ()
    """Labels shown as columns with ``-L``."""
    default_namespace: str = ""
    """The tool's default namespace, such as flux-system."""
    selector: str = ""
    output: str = ""
    """The value of ``-o``."""
    visited: Command | None = None
    """The pod or workload of ``exec`` and ``top pod``, which print no objects."""

    @property
    def described_name(self) -> str:
        """The name of the one object that was to be described."""
        return self.name if self.verb == "describe" else ""


def parse_command(line: str) -> Command | None:
    """Parse the command in a line. Return an empty Command for unsupported commands, or None without a prompt."""
    if len(line) > _MAX_LINE_LENGTH or not line or line[0].isspace():
        return None
    match = _KUBECTL.search(line) if any(name in line for name in _KUBECTL_NAMES) else None
    match = match or (_ALIAS.search(line) if _OTHER_PROMPT.match(line) else None)
    if match is not None and match.start() < _MAX_PROMPT_LENGTH:
        arguments, _, piped = normalise_punctuation(match["rest"]).partition("|")
        typed = _SHORTENED.sub("-", arguments)
        command = _parse_arguments(_split_arguments(_JOINED.sub(r"\1 ", typed)))
        if command.verb in _VERBS:
            return replace(command, narrowed=True) if _FILTER.search(piped) else command
        visits = command.verb in ("exec", "rsh") or (command.verb == "top" and command.kind in ("po", "pod", "pods"))
        if visits and command.name and (_OTHER_PROMPT.match(line) or " -- " in typed):  # else it may be a sentence
            return Command(visited=command)
    tool = _TOOL.search(line) if any(name in line for name in _TOOLS) else None
    if tool is not None and tool.start() < _MAX_PROMPT_LENGTH:
        tokens = _resolve_flux_kind(_split_arguments(normalise_punctuation(tool["rest"]).partition("|")[0]))
        home = "flux-system" if tool["asked"].startswith("flux") else ""
        return replace(
            _parse_arguments([*_KUBECTL_EQUIVALENTS[tool["asked"]].split(), *tokens]), default_namespace=home
        )
    return Command() if _OTHER_PROMPT.match(line) else None


def _resolve_flux_kind(words: list[str]) -> list[str]:
    """Replace a Flux subcommand such as ``sources git`` with its resource name."""
    if len(words) > 1 and words[0] in ("source", "sources", "image", "images"):
        return [_SOURCES.get(words[1], words[1]), *words[2:]]
    return words


def _split_arguments(text: str) -> list[str]:
    try:
        return shlex.split(text, comments=True)
    except ValueError:
        return text.split()


def _parse_arguments(tokens: list[str]) -> Command:
    """Parse kubectl arguments.

    ``logs`` and ``exec`` take ``POD`` or ``TYPE/NAME``, and ``logs -f`` takes no value. See ``pkg/cmd/logs/logs.go``
    and ``pkg/cmd/exec/exec.go`` in https://github.com/kubernetes/kubectl
    """
    options: dict[str, str] = {}
    positional: list[str] = []
    rest = takewhile(lambda token: token != "--", tokens)
    for token in rest:
        key, equals, value = token.partition("=")
        if not token.startswith("-"):
            positional.append(token)
        elif equals or key not in _WITH_VALUE or (key == "-f" and "logs" in positional):
            options[key] = value
        else:
            options[key] = next(rest, "")
    verb, *operands = positional[1:] if positional[:2] == ["adm", "top"] else positional or [""]
    if verb in ("logs", "exec", "rsh"):
        kind, slash, name = (operands[0] if operands else "").rpartition("/")
        operands = [kind if slash else "pod", name, *operands[1:]]
    elif operands and "/" in operands[0]:
        operands = operands[0].split("/", 1)
    namespace = options.get("-n", options.get("--namespace", ""))
    return Command(
        verb=verb,
        kind=operands[0] if operands else "",
        name=operands[1] if len(operands) > 1 and not _PLACEHOLDER.search(operands[1]) else "",
        namespace="" if _PLACEHOLDER.search(namespace) else namespace,
        container=options.get(
            "-c", options.get("--container", operands[2] if verb == "logs" and len(operands) > 2 else "")
        ),
        labels=tuple(filter(None, options.get("-L", options.get("--label-columns", "")).split(","))),
        selector=options.get("-l", options.get("--selector", "")),
        output=options.get("-o", options.get("--output", "")),
        previous="-p" in options or "--previous" in options,
        narrowed=len(operands) > 1 or not options.keys().isdisjoint(("-l", "--selector", "--field-selector", "--for")),
    )
