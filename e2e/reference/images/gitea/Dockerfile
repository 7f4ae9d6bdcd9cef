# Gitea with initial data, HAProxy as its reverse proxy, and sqlite3 for backups. ./prepare supplies the Gitea binary.
FROM docker.io/library/python:3.11-slim-bookworm
COPY gitea seed /usr/local/bin/
RUN apt-get update \
    && apt-get install --yes --no-install-recommends curl git haproxy sqlite3 \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 1000 --user-group --create-home git \
    && install --directory --owner git --group git /usr/share/gitea-seed \
    && runuser --user git -- /usr/local/bin/seed /usr/share/gitea-seed
USER 1000:1000
COPY noise /noise/gitea
ENV PATH=/noise:$PATH NOISE_LINES_PER_SECOND=200
