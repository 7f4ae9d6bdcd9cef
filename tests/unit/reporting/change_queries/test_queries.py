"""The queue of ChangeQueries, and what a response discloses."""

from datetime import timedelta

import pytest
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from incident_commander._fixes.journal.packing import unpack
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander._reporting.change_queries.encryption import decrypt
from incident_commander._reporting.change_queries.responder import Responder
from incident_commander.api import kinds
from incident_commander.api.change_query import CHANGE_QUERY
from tests.unit.fixes.journal.test_timeline import HERE, NOON, Recorder, data

KEY = X25519PrivateKey.generate()


class Server(Recorder):
    """An API server that allows everything in namespace shop."""

    def __init__(self):
        super().__init__(store_emails=True)
        self.responses, self.responder = {}, Responder(self, lambda: self.now, HERE, WRITERS[0])

    def submit(self, namespace, name, **metadata):
        spec = {"requester": {"username": "ann"}, "since": NOON, "publicKey": KEY.public_key().public_bytes_raw().hex()}
        self.live[CHANGE_QUERY, namespace, name] = {"spec": spec}
        self.responder.enqueue({"metadata": {"namespace": namespace, "name": name, **metadata}})

    async def get(self, *key):
        return self.live.get(key) or await self.cluster.get(*key)

    async def create(self, kind, namespace, body):
        return {"status": {"allowed": body["spec"]["resourceAttributes"]["namespace"] == "shop"}}

    async def patch(self, kind, namespace, name, body, **_):
        self.responses[namespace] = body["status"]["detection"]["versions"]

    async def delete(self, *key):
        del self.live[key]


async def test_many_queries_delay_no_other_namespace_and_expire():
    server = Server()
    for number in range(10):
        server.submit("busy", str(number))
    server.submit("shop", "q")
    await server.responder.step()
    server.now += timedelta(minutes=1)
    await server.responder.step()
    assert (list(server.responses), server.live) == (["shop"], {})


async def test_a_query_that_velero_restored_only_expires():
    server = Server()
    server.submit("shop", "q", labels={"velero.io/restore-name": "nightly-1"})
    await server.responder.step()
    server.now += timedelta(minutes=1)
    await server.responder.step()
    assert (server.responses, server.live) == ({}, {})


async def test_a_response_has_no_stored_address():
    server = Server()
    server.put(kinds.CONFIG_MAP, "web", {"data": {"from": "ann@example.org"}})
    await server.flush()
    server.submit("shop", "q")
    await server.responder.step()
    (version,) = unpack(decrypt(server.responses["shop"], KEY))
    assert version.restorable_content["data"] == {"from": "[REDACTED:email]"}


async def test_response_is_private_and_omits_an_earlier_namespace_of_the_same_name():
    server = Server()
    server.put(kinds.CONFIG_MAP, "previous-owner", data(size=1))
    server.put(kinds.NAMESPACE, "shop", {})
    server.put(kinds.CONFIG_MAP, "web", data(size=1))
    server.put(kinds.NODE, "node-1", {})
    await server.flush()
    server.submit("shop", "q")
    await server.responder.step()
    assert [version.name for version in unpack(decrypt(server.responses["shop"], KEY))] == ["web"]
    with pytest.raises(ValueError, match="another key"):
        decrypt(server.responses["shop"], X25519PrivateKey.generate())
