# The Miniflux feed reader. ./prepare supplies two versions, and each release puts one in PATH.
FROM docker.io/local/reference-edge:1 AS build
RUN extract

FROM scratch
COPY --from=build /out /
COPY opt /opt
USER 1000:1000
COPY noise /noise/miniflux
ENV PATH=/noise:/opt/2.3.5:/bin
