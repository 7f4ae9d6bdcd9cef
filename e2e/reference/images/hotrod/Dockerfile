# Jaeger and its HotROD demo application. ./prepare supplies the binaries.
FROM docker.io/library/python:3.11-slim-bookworm
COPY hotrod jaeger-all-in-one /usr/local/bin/
USER 1000:1000
COPY noise /noise/hotrod
ENV PATH=/noise:$PATH
