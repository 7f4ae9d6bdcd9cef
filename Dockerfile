# One image for all processes; the command picks one: gateway, coordinator, executor, agent ROLE, console, keys, crds, ...
#
#     docker build --tag incident-commander:dev .
#
# Requires Python 3.15 or later, with the same C library in both stages.
ARG PYTHON_IMAGE=docker.io/library/python:3.15-slim-bookworm

FROM ${PYTHON_IMAGE} AS build
ENV PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 PIP_ONLY_BINARY=:all:
WORKDIR /src
COPY requirements/ requirements/
# Build tools stay in this stage; the application's virtualenv has no pip. The lock files are complete. Without --no-deps,
# pip 23 picks a newer version of any package that is required with extras.
RUN python -m venv /tools \
    && /tools/bin/python -m pip install --quiet --no-deps --require-hashes --requirement requirements/image.txt \
    && python -m venv --without-pip /app \
    && /tools/bin/python -m pip --python /app/bin/python install --quiet --no-compile --no-deps --require-hashes --requirement requirements/base.txt
# Helm and Kustomize, 83 MB, which only the GitOps renderer and the Helm runner run. RENDER_TOOLS=false omits them.
ARG RENDER_TOOLS=true
COPY release/render_tools.py release/
RUN [ "${RENDER_TOOLS}" = false ] || /tools/bin/python -m release.render_tools install /app
# The console's pages have their own layer, so that a change to the Python code does not rebuild them.
COPY release/ release/
COPY console/ console/
RUN PATH=/tools/bin:${PATH} NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt python -m release.pages
COPY . .
# Precompile bytecode, except for large packages of which few modules are ever imported, and cache the parsed log
# signatures. The SBOM (CycloneDX) lists the installed Python packages and the npm packages in the pages.
RUN INCIDENT_COMMANDER_REQUIRE_PAGES=1 /tools/bin/python -m pip wheel --quiet --no-deps --no-build-isolation --wheel-dir /wheels . \
    && /tools/bin/python -m pip --python /app/bin/python install --quiet --no-compile --no-deps --no-index /wheels/*.whl \
    && find /app -type d -name tests -prune -exec rm -r {} + \
    && /tools/bin/python -m release.prune /app/lib/python3*/site-packages \
    && /app/bin/python -m compileall -q -x '/(kubernetes/client/models|pygments/lexers|numpy/(f2py|distutils)|dateparser/data|reportlab/graphics)/[_a-z][a-z0-9]' /app/lib \
    && /app/bin/python -c 'import incident_agents._diagnosis.symptoms.known_errors' \
    && /tools/bin/cyclonedx-py environment --pyproject pyproject.toml --output-reproducible --output-file /app/sbom.cdx.json /app/bin/python \
    && /tools/bin/python -m release.npm_sbom /app/sbom.cdx.json console/package-lock.json \
    && { [ "${RENDER_TOOLS}" = false ] || /tools/bin/python -m release.render_tools sbom /app/sbom.cdx.json; }

FROM ${PYTHON_IMAGE}
ARG PYTHON_IMAGE
# As in pyproject.toml; a test compares them.
ARG VERSION=0.1.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="incident-commander" \
      org.opencontainers.image.description="A Kubernetes operator that takes a Prometheus alert to a verified fix" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="${PYTHON_IMAGE}"
# The official base images omit the standard library's bytecode, and a read-only container would compile it at every start.
RUN ["python", "-c", "import compileall, os, re; compileall.compile_dir(os.path.dirname(os.__file__), quiet=1, rx=re.compile('/(site-packages|test|idlelib|lib2to3|tkinter|turtle|pydoc_data|distutils)'))"]
COPY --from=build /app /app
ENV PATH=/app/bin:${PATH} PYTHONDONTWRITEBYTECODE=1 PYTHONUNBUFFERED=1
USER 65532:65532
WORKDIR /tmp
EXPOSE 8080 8081 8090
ENTRYPOINT ["/app/bin/incident-commander"]
CMD ["--help"]
