# Proxies and clients, and the programs that the shop and registry images extract. ./prepare supplies Traefik.
FROM docker.io/library/python:3.11-slim-bookworm
RUN apt-get update \
    && apt-get install --yes --no-install-recommends --option Dpkg::Options::=--force-unsafe-io \
        busybox haproxy hey redis-server webdis \
    && cd /tmp \
    && apt-get download caddy docker-registry prometheus-blackbox-exporter \
    && for package in *.deb; do dpkg --fsys-tarfile "$package" | tar --extract --directory / ./usr/bin; done \
    && rm -rf /tmp/*.deb /var/lib/apt/lists/*
COPY traefik extract /usr/local/bin/
