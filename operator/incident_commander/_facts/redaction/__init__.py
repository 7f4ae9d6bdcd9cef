"""Redact secrets from text and objects that leave the cluster, preserving what diagnosis needs.

Hosts, ports, user names in connection strings, hashes, UIDs, IPs and timestamps are preserved. Passwords, tokens, keys
and e-mail addresses become ``[REDACTED:kind]``. With a key, they become ``[REDACTED:kind:tag]``, where equal secrets
have equal tags.
"""
