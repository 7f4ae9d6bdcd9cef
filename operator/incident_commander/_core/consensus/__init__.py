"""Consensus: signed statements, voting rounds, quorums and certificates.

This package is pure: keys, envelopes and ``now`` are passed as arguments.
"""
