"""Kinds by the words that people type for them."""

import pytest

from incident_commander._facts.bundles.pasted.resources import resolve_kind


@pytest.mark.parametrize(
    ("word", "found"),
    [
        ("deploy", "deployments.apps"),
        ("cert", "certificates.cert-manager.io"),
        ("externalsecrets", "externalsecrets.external-secrets.io"),
        ("gateways", "gateways.gateway.networking.k8s.io"),
        ("clusters.postgresql.cnpg.io", "clusters.postgresql.cnpg.io"),
        ("policies.example.org", "policies.example.org"),
        ("widget", "widgets.unnamed"),
    ],
)
def test_a_word_means_a_kind(word: str, found: str) -> None:
    kind = resolve_kind(word)
    assert kind is not None
    assert kind.resource == found


@pytest.mark.parametrize("word", ["", "all", "po,svc", "cs"])
def test_others_mean_none(word: str) -> None:
    assert resolve_kind(word) is None
