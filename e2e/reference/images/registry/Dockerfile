# The CNCF Distribution registry. Images are built in alphabetical order.
FROM docker.io/local/reference-edge:1 AS build
RUN extract docker-registry

FROM scratch
COPY --from=build /out /
COPY seed /bin/
USER 1000:1000
COPY noise /noise/docker-registry
ENV PATH=/noise:/bin
