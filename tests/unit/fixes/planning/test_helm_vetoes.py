"""The vetoes that only the Helm runner can find, because they are inside a Secret."""

import base64
from types import SimpleNamespace

import pytest

from incident_commander._fixes.actions.write import Address
from incident_commander._fixes.helm.objects import ReleaseObject
from incident_commander._fixes.planning.approval.helm_release import list_vetoes
from incident_commander.api import kinds

CLAIM = {"name": "files", "persistentVolumeClaim": {"claimName": "files"}}


def build_service(name):
    spec = {"selector": {"app": name}, "ports": [{"port": 80}]}
    return {"metadata": {"namespace": "shop", "name": name}, "spec": spec}


def list_secret_vetoes(key, old, new, volumes=()):
    pod = {"metadata": {"labels": {"app": "blue"}}, "spec": {"volumes": list(volumes)}}
    objects = {kinds.SERVICE.resource: [*map(build_service, ("blue", "green"))], kinds.POD.resource: [pod]}
    before, after = ({"data": {key: base64.b64encode(value.encode()).decode()}} for value in (old, new))
    secret = ReleaseObject(Address(kinds.SECRET, "shop", "web"), after, before, live=after, result=before)
    return list_vetoes(SimpleNamespace(steps=()), [secret], [], objects)


@pytest.mark.parametrize(("old", "new"), [("blue", "green"), ("green", "blue.shop.svc")])
def test_a_move_from_or_to_a_service_with_data_needs_a_decision(old, new):
    assert list_secret_vetoes("UPSTREAM", f"http://{old}", f"http://{new}", [CLAIM]) == [
        "the upgrade changed the address of a Service with data in Secret/shop/web (key UPSTREAM)"
    ]


def test_a_move_between_stateless_services_needs_none():
    assert list_secret_vetoes("UPSTREAM", "http://blue", "http://green") == []


@pytest.mark.parametrize("key", ["UPSTREAM", "DATABASE_URL"])
@pytest.mark.parametrize("mistyped", ["http://bleu", "http://blue:81"])
def test_an_address_that_no_service_offers_is_only_a_typo(key, mistyped):
    assert list_secret_vetoes(key, "http://blue", mistyped, [CLAIM]) == []
