"""A kubeconfig leads to the cluster that kubectl would talk to; what cannot be used is refused with the reason."""

import os
from pathlib import Path
from typing import Any

import pytest
import yaml

from incident_commander._adapters.kubernetes.kubeconfig import Kubeconfig
from incident_commander._adapters.kubernetes.transport import Transport
from incident_commander.errors import ConfigurationError, Unavailable


def config(
    path: Path, *names: str, current: str | None = None, cluster: dict[str, Any] | None = None, **user: Any
) -> str:
    """A file in which each name is a context, a cluster and a user; servers are called after the file."""
    path.parent.mkdir(exist_ok=True)
    servers = {name: {"server": f"https://{name}.{path.name}", **(cluster or {})} for name in names}
    content = {
        "current-context": current,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}} for name in names],
        "clusters": [{"name": name, "cluster": settings} for name, settings in servers.items()],
        "users": [{"name": name, "user": {"token": f"{name}-{path.name}", **user}} for name in names],
    }
    path.write_text(yaml.safe_dump(content))
    return str(path)


async def server(where: str, context: str | None = None) -> str:
    transport = await Transport.connect(where, context)
    found = await transport.credentials()
    await transport.close()
    return f"{found.server} {found.authorization}"


class TestSeveralFiles:
    async def test_the_first_current_context_counts(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        none, one = config(tmp_path / "none", "x"), config(tmp_path / "one", "a", current="b")
        both = os.pathsep.join([str(tmp_path / "missing"), "", none, one, config(tmp_path / "two", "b", current="a")])
        monkeypatch.setenv("KUBECONFIG", both)
        assert await server("") == "https://b.two Bearer b-two"
        assert await server("", "a") == "https://a.one Bearer a-one"

    async def test_the_first_entry_of_a_name_counts_for_all_of_it(self, tmp_path: Path) -> None:
        one = config(tmp_path / "one", "a", current="a")
        two = config(tmp_path / "two", "a", cluster={"proxy-url": "http://proxy:1", "tls-server-name": "x"})
        assert Kubeconfig.read(f"{one}:{two}").clusters["a"] == {"server": "https://a.one"}

    def test_a_relative_path_begins_at_its_own_file(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        config(tmp_path / "here" / "config", "a", current="a", cluster={"certificate-authority": "ca.pem"})
        config(tmp_path / "there" / "config", "b", tokenFile="t/oken", exec={"command": "./login"})
        monkeypatch.chdir(tmp_path)
        found = Kubeconfig.read("here/config:there/config")
        assert found.clusters["a"]["certificate-authority"] == str(tmp_path / "here" / "ca.pem")
        assert found.users["b"]["tokenFile"] == str(tmp_path / "there" / "t" / "oken")
        assert found.users["b"]["exec"] == {"command": str(tmp_path / "there" / "login")}

    def test_a_program_without_a_path_is_looked_for_where_programs_are(self, tmp_path: Path) -> None:
        found = Kubeconfig.read(config(tmp_path / "a", "a", exec={"command": "aws"}))
        assert found.users["a"]["exec"] == {"command": "aws"}

    async def test_a_broken_one_is_not_passed_over(self, tmp_path: Path) -> None:
        (tmp_path / "broken").write_text("a: [")
        with pytest.raises(ConfigurationError, match=r"broken is not YAML: line \d"):
            await server(f"{config(tmp_path / 'a', 'a', current='a')}:{tmp_path / 'broken'}")


async def test_a_running_process_stays_with_its_cluster(tmp_path: Path) -> None:
    """`kubectl config use-context` in another window must not send it elsewhere when it logs in again."""
    path = config(tmp_path / "config", "a", "b", current="a")
    transport = await Transport.connect(path)
    config(tmp_path / "config", "a", "b", current="b")
    assert (await transport.credentials()).server == "https://a.config"
    (tmp_path / "config").write_text("contexts: [")
    with pytest.raises(Unavailable, match=r"cannot reload credentials: .* is not YAML"):
        await transport.credentials()
    await transport.close()


@pytest.mark.parametrize("users", [None, [], [{"name": "a", "user": None}], [{"name": "a"}]])
async def test_a_user_without_content_is_nobody_in_particular(tmp_path: Path, users: Any) -> None:
    path = config(tmp_path / "config", "a", current="a")
    rewritten = yaml.safe_dump(yaml.safe_load((tmp_path / "config").read_text()) | {"users": users})
    (tmp_path / "config").write_text(rewritten)
    assert await server(path) == "https://a.config "


@pytest.mark.parametrize("env", [None, [], [{"name": "WHO", "value": "me"}]])
async def test_a_login_program_is_asked(tmp_path: Path, env: Any) -> None:
    program = tmp_path / "login"
    answer = '{"apiVersion":"v1","kind":"ExecCredential","status":{"token":"from-$1-${WHO:-nobody}"}}'
    program.write_text(f"#!/bin/sh\ncat <<EOF\n{answer}\nEOF\n")
    program.chmod(0o755)
    login = {"apiVersion": "v1", "command": "./login", "args": ["x"], "env": env}
    path = config(tmp_path / "config", "a", current="a", token=None, exec=login)
    assert await server(path) == f"https://a.config Bearer from-x-{'me' if env else 'nobody'}"


async def test_a_login_program_that_fails_is_named(tmp_path: Path) -> None:
    login = {"apiVersion": "v1", "command": "./none"}
    with pytest.raises(ConfigurationError, match=r"context a \(.*/none gave no credentials\)"):
        await server(config(tmp_path / "config", "a", current="a", token="", exec=login))


@pytest.mark.parametrize("user", [{"as": "bob"}, {"as": "bob", "as-groups": ["g"]}, {"as-groups": ["g"]}])
async def test_to_act_as_somebody_else_is_refused_and_never_passed_over(tmp_path: Path, user: dict[str, Any]) -> None:
    path = config(tmp_path / "a", "c", current="c", **user)
    with pytest.raises(ConfigurationError, match="impersonation"):
        await server(path)
    with pytest.raises(ConfigurationError, match="impersonation"):
        await server(f"{path}:{config(tmp_path / 'b', 'c')}", "c")
    assert await server(f"{path}:{config(tmp_path / 'b', 'plain')}", "plain")


async def test_a_proxy_of_another_kind_is_refused_with_those_that_are_supported(tmp_path: Path) -> None:
    path = config(tmp_path / "a", "c", current="c", cluster={"proxy-url": "socks5://proxy:1080"})
    with pytest.raises(ConfigurationError, match=r"socks5://proxy:1080; only http:// and https://"):
        await server(path)


async def test_a_file_that_is_missing_is_named(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(ConfigurationError, match=r"there is no kubeconfig .*/none"):
        await Transport.connect(str(tmp_path / "none"))
    assert capfd.readouterr() == ("", "")


@pytest.mark.parametrize(
    ("content", "said"),
    [
        ("", "names no current-context. Select one with --context; available: none"),
        ("a: 1\nb: [\n", r"config is not YAML: line \d, [^\n]*$"),
        ("just a text", "it holds a string instead of clusters"),
        ("[a, b]", "it holds a list instead of clusters"),
        ("5", "it holds 5 instead of clusters"),
        ("clusters: c", "clusters is a string instead of a list"),
        ("clusters: [c]", r"clusters\[0\] has no name"),
        ("contexts: [{name: a, context: x}]", r"context of contexts\[0\] is a string instead of its settings"),
        ("users: [{name: a}, {name: a}]", "users names 'a' twice"),
        (
            "current-context: a\ncontexts: [{name: a, context: {cluster: b}}]",
            "refers to cluster 'b', which has no server",
        ),
        ("current-context: b\ncontexts: [{name: a}]", "has no context 'b'. Select one with --context; available: a"),
    ],
)
async def test_what_is_no_kubeconfig_is_named_with_what_is_wrong(tmp_path: Path, content: str, said: str) -> None:
    path = tmp_path / "config"
    path.write_text(content)
    with pytest.raises(ConfigurationError, match=f"{path}.*{said}" if "line" not in said else said):
        await Transport.connect(str(path))
    with pytest.raises(ConfigurationError, match=f"{tmp_path} cannot be read"):
        await Transport.connect(str(tmp_path))


async def test_a_context_that_is_not_there_is_named_with_those_that_are(tmp_path: Path) -> None:
    with pytest.raises(
        ConfigurationError, match=r"has no context 'prod'. Select one with --context; available: c, plain"
    ):
        await server(config(tmp_path / "a", "c", "plain"), "prod")
