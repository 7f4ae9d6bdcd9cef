# The Unleash feature flag server on Debian's Node.js. ./prepare supplies the server.
FROM docker.io/library/python:3.11-slim-bookworm
RUN apt-get update \
    && apt-get install --yes --no-install-recommends nodejs \
    && rm -rf /var/lib/apt/lists/*
ADD unleash.tar /unleash/
ENV NODE_ENV=production CHECK_VERSION=false SEND_TELEMETRY=false
USER 1000:1000
CMD ["node", "/unleash/node_modules/unleash-server/dist/server.js"]
