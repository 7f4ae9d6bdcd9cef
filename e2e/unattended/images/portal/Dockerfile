# Caddy with the portal's pages. Images are built in alphabetical order.
FROM docker.io/local/reference-edge:1 AS build
RUN extract caddy

FROM scratch
COPY --from=build /out /
COPY site /srv/site
USER 1000:1000
COPY noise /noise/caddy
ENV PATH=/noise:/bin XDG_CONFIG_HOME=/tmp XDG_DATA_HOME=/tmp
