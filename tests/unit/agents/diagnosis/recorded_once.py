"""Causes whose fixtures were recorded once, on the local cluster, from an application that is not kept here.

A booking system of Python, Node and Go programs on PostgreSQL, MariaDB, Redis, RabbitMQ and nginx was broken in one way
after another, blind to what the analysers look for. No command makes these fixtures again: what its programs, client
libraries, kubelet and controllers said is theirs. Metrics are left out but where they are
the proof, and the folder of its volumes is renamed.

``rival-release`` is of another application: a new release of one caller keeps all connections of a database. So is
``callee-released``: a release renames a field of its answers, and stays ready while its caller does not.
"""

RECORDED: dict[str, str] = {
    "callee-released": "CrashAfterRollout",
    "ferry-account-refused": "ImagePullUnauthorized",
    "ferry-cache-emptied": "CPUSaturated",
    "ferry-cache-full": "CacheMemoryExhausted",
    "ferry-claim-mode": "VolumeClaimPending",
    "ferry-claim-taken": "VolumeClaimPending",
    "ferry-node-lost": "NodeNotReady",
    "ferry-names": "DNSResolutionFailure",
    "ferry-password": "DatabaseCredentialsInvalid",
    "ferry-policy": "NetworkPolicyBlocks",
    "ferry-registry-away": "ImageRegistryUnreachable",
    "ferry-to-zero": "ScaledToZero",
    "ferry-volume-refused": "VolumePermissionDenied",
    "rival-release": "DependencySlow",
}
"""By name of the fixture, the cause that it has, as can be known: a kubelet that was stopped is a node that is lost."""
