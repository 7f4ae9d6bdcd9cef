# Caddy with the storefront's templates, and Webdis as the catalog's API. Images are built in alphabetical order.
FROM docker.io/local/reference-edge:1 AS build
RUN extract caddy webdis

FROM scratch
COPY --from=build /out /
COPY --chown=1000:1000 Caddyfile index.html start-catalog /app/
USER 1000:1000
COPY noise /noise/caddy
ENV PATH=/noise:/bin
