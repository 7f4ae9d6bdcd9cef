"""The administrator's list of repositories that each namespace may reach."""

import enum
import re
from collections.abc import Sequence
from typing import Annotated

from pydantic import AfterValidator, ConfigDict, Field, TypeAdapter, ValidationError

from incident_commander.api.meta import Model
from incident_commander.errors import ConfigurationError, Refusal

_HOST = r"(?:[\w.~%:+=-]+@)?(?P<host>[a-z0-9][a-z0-9.-]*)"
_PATH = r"(?P<path>[\w.~-]+(?:/[\w.~-]+)+)/?"
_URL = re.compile(rf"(?P<scheme>https?|ssh)://{_HOST}(?P<port>:\d{{1,5}})?/{_PATH}", re.ASCII)
_SCP_URL = re.compile(rf"(?P<scheme>)(?P<port>){_HOST}:/?{_PATH}", re.ASCII)
_DEFAULT_PORTS = {"http": ":80", "https": ":443", "ssh": ":22"}


def normalise_url(url: str) -> str:
    """Return ``host/owner/name`` for an HTTP or SSH clone URL, without credentials. Empty if the URL is invalid."""
    url = re.sub(r"^([^/:@]+@[^/:@]+)/", r"\1:", url.strip())  # Argo CD equates git@host/path with git@host:path.
    match = _URL.fullmatch(url.lower()) or _SCP_URL.fullmatch(url.lower())
    if match is None or not url.isascii() or {".", ".."} & set(match["path"].split("/")):
        return ""
    port = "" if match["port"] in (None, _DEFAULT_PORTS.get(match["scheme"])) else match["port"]
    return f"{match['host']}{port}/{match['path'].removesuffix('.git')}"


def _check_clone_url(url: str) -> str:
    if not normalise_url(url):
        raise ValueError("expected a clone URL such as https://github.com/acme/deploy")
    return url


def _check_http_url(url: str) -> str:
    if not re.fullmatch(r"https?://[^\s@?#]+", url):
        raise ValueError("expected an http or https URL without credentials")
    return url.rstrip("/")


def _check_branch_prefix(prefix: str) -> str:
    if not re.fullmatch(r"\w[\w./-]{0,99}", prefix, re.ASCII) or re.search(r"\.\.|/[/.]|\.lock/|^refs/", prefix):
        raise ValueError("expected the start of a git branch name, such as hotfix/")
    return prefix


def _check_message_template(template: str) -> str:
    if "{title}" not in template or {*re.findall(r"\{(\w*)\}", template)} - {"title", "incident"}:
        raise ValueError("expected text with {title}; the only other placeholder is {incident}")
    return template


_HttpUrl = Annotated[str, AfterValidator(_check_http_url)]
_Name = Annotated[str, Field(pattern=r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")]


class Provider(enum.StrEnum):
    """The API that a repository's host serves."""

    GITHUB = "GitHub"
    GITLAB = "GitLab"
    GITEA = "Gitea"


class RemoteApplication(Model):
    """The source of an Argo CD Application that lives in another cluster, and so cannot be read."""

    model_config = ConfigDict(extra="forbid")

    name: Annotated[str, Field(min_length=1)]
    path: str
    branch: str = ""
    value_files: list[str] = []


class Repository(Model):
    """An allowed repository. Requests go only to the address given here, never to one read from the cluster."""

    model_config = ConfigDict(extra="forbid")

    url: Annotated[_HttpUrl, AfterValidator(_check_clone_url)]
    provider: Provider
    namespaces: Annotated[list[_Name], Field(min_length=1)]
    """The namespaces whose Incidents may read the repository and open pull requests in it."""
    credentials: _Name
    """The name of the Secret with the credentials."""
    api_url: _HttpUrl | None = None
    """The API's base URL, if it is not at the provider's usual place on the host of ``url``."""
    aliases: list[Annotated[str, AfterValidator(_check_clone_url)]] = []
    """Clone URLs of the same repository with another host or port."""
    applications: list[RemoteApplication] = []
    branch_prefix: Annotated[str, AfterValidator(_check_branch_prefix)] = "incident-commander/"
    commit_message: Annotated[str, Field(max_length=1000), AfterValidator(_check_message_template)] = "{title}"

    def format_message(self, title: str, incident_key: str) -> str:
        """Return the commit message for a pull request's title."""
        return self.commit_message.replace("{incident}", incident_key).replace("{title}", title)


def parse_repositories(text: str) -> list[Repository]:
    """Parse a JSON list of repositories. Raises ``ConfigurationError``."""
    try:
        return TypeAdapter(list[Repository]).validate_json(text or "[]")
    except ValidationError as error:
        problems = (f"{'.'.join(map(str, ('repositories', *e['loc'])))}: {e['msg']}" for e in error.errors())
        raise ConfigurationError(f"invalid GitOps settings: {'; '.join(problems)}") from None


def find_repository(repositories: Sequence[Repository], namespace: str, url: str) -> Repository:
    """Return the entry that allows the namespace to use the URL. Raises ``Refusal`` (``RepositoryNotAllowed``)."""
    wanted = normalise_url(url)
    for repository in repositories:
        if namespace in repository.namespaces and wanted in map(normalise_url, (repository.url, *repository.aliases)):
            return repository
    raise Refusal(
        "RepositoryNotAllowed",
        f"repository {wanted or '(invalid URL)'} is not allowed for namespace {namespace}; an administrator can add it"
        " to the chart value gitOps.repositories",
    )
