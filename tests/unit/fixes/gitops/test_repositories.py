"""A namespace reaches only the repositories that are listed for it."""

import json

import pytest

from incident_commander._fixes.gitops.repositories import find_repository, parse_repositories
from incident_commander.errors import ConfigurationError, Refusal

ENTRY = {"url": "https://git.example/acme/shop", "provider": "Gitea", "namespaces": ["shop"], "credentials": "git"}
ALLOWED = parse_repositories(json.dumps([ENTRY | {"aliases": ["ssh://git@ssh.example:2222/acme/shop"]}]))


@pytest.mark.parametrize(
    "url",
    [
        "https://u:p@GIT.example:443/Acme/shop.git/",
        "git@git.example:acme/shop.git",
        "git@git.example/acme/shop",
        "ssh://ssh.example:2222/acme/shop",
    ],
)
def test_every_spelling_is_allowed_for_its_namespace_only(url):
    assert find_repository(ALLOWED, "shop", url) is ALLOWED[0]
    with pytest.raises(Refusal, match="not allowed for namespace bank"):
        find_repository(ALLOWED, "bank", url)


@pytest.mark.parametrize(
    "address",
    [
        "git.example/acme/shop-2",
        "git.example/acme/shop/../bank",
        "git.example:8443/acme/shop",
        "git.example@other.example/acme/shop",
        "other.example#@git.example/acme/shop",
        "",
    ],
)
def test_a_similar_url_is_refused(address):
    with pytest.raises(Refusal):
        find_repository(ALLOWED, "shop", f"https://{address}")


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("url", "https://u:hunter2@git.example/a/b"),
        ("credentials", "../x"),
        ("namespaces", ["*"]),
        ("token", "hunter2"),
    ],
)
def test_an_invalid_setting_is_named_without_its_value(key, value):
    with pytest.raises(ConfigurationError, match=f"repositories.0.{key}") as error:
        parse_repositories(json.dumps([ENTRY | {key: value}]))
    assert "hunter2" not in str(error.value)
