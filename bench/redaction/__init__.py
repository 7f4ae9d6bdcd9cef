"""Measure the leaks and the needless redactions in the configuration files of Debian's server packages."""
