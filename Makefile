# Every target works on a fresh machine with git, make and python3: .venv is made when it is missing.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
STAMP := $(VENV)/.installed
SEED ?=
TEST_WORKERS ?= $(shell getconf _NPROCESSORS_ONLN)
# Functional tests often wait, so they get more workers than there are cores. tests/units.py groups them.
EXTERNAL_WORKERS ?= $(shell expr $(TEST_WORKERS) + 2)
PYTEST = $(BIN)/python -m pytest --dist=loadscope
VERSION := $(shell sed -n 's/^version = "\(.*\)"/\1/p' pyproject.toml)
IMAGE ?= incident-commander:$(VERSION)
IMAGE_ARGS = VERSION=$(VERSION) REVISION=$(shell git rev-parse HEAD 2>/dev/null)
# Tests start hundreds of processes: without bytecode each would compile all that it imports, some seconds a time.
export PYTHONDONTWRITEBYTECODE :=

.DEFAULT_GOAL := help

help: ## show this text
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## /{printf "  make %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

$(STAMP): requirements/bootstrap.txt requirements/dev.txt pyproject.toml
	@echo "==> setting up $(VENV) (once)"
	@$(PYTHON) -c 'import sys; sys.exit(0 if sys.version_info >= (3, 11) else "Python 3.11 or newer is needed, this is " + sys.version.split()[0])'
	@[ -x $(BIN)/python ] || $(PYTHON) -m venv $(VENV)
	@$(BIN)/python -m pip install --quiet --disable-pip-version-check --require-hashes -r requirements/bootstrap.txt
	@$(BIN)/uv pip sync --python $(BIN)/python --compile-bytecode --require-hashes requirements/dev.txt
	@$(BIN)/uv pip install --python $(BIN)/python --no-deps --no-build-isolation --editable . --quiet
	@touch $@

venv: $(STAMP) ## set up .venv from the locks

demo: $(STAMP) ## two incidents from alert to verified fix, without a cluster (SEED=7 repeats exactly)
	@$(BIN)/incident-commander demo $(if $(SEED),--seed $(SEED))

test: $(STAMP) ## run the unit and simulation tests; needs only Python (ARGS goes to pytest)
	@$(PYTEST) --suite=python --numprocesses=$(TEST_WORKERS) $(ARGS)

test-all: ## run all tests; installs an API server, Helm, PostgreSQL and models (log: out/programs.log)
test-external: ## run only the tests that `make test` omits
test-external: SUITE = --suite=external
test-all test-external: $(STAMP)
	@installer=$$($(BIN)/python -m tests.programs); trap 'kill -- -$$installer 2> /dev/null || true' EXIT; \
	$(PYTEST) $(SUITE) --numprocesses=$(EXTERNAL_WORKERS) $(ARGS)

lint: $(STAMP) ## ruff, mypy --strict, import contracts
	@echo "==> ruff" && $(BIN)/ruff check . && $(BIN)/ruff format --check .
	@echo "==> mypy" && $(BIN)/mypy
	@echo "==> import contracts" && $(BIN)/lint-imports

format: $(STAMP) ## ruff --fix and ruff format
	@$(BIN)/ruff check --fix . && $(BIN)/ruff format .

generate: $(STAMP) dashboards ## make again what is made from code: crds, docs/reference, dashboards, runbooks/escalate-*, the diagnosis' tables
	@$(BIN)/python -m generators.crds
	@$(BIN)/python -m incident_agents.diagnosis.contents
	@$(BIN)/python -m generators.runbooks
	@$(BIN)/python -m generators.reference
	@$(BIN)/python -m tests.unit.diagnosis.captured_cases
	@$(BIN)/python -m generators.picture

picture: $(STAMP) ## docs/demo.svg, the README's picture of the demo
	@$(BIN)/python -m generators.picture

dashboards: $(STAMP) ## the chart's Grafana dashboards, made from generators/dashboards
	@$(BIN)/python -m generators.dashboards

bench: $(STAMP) ## measure speed, writes, memory, storms, logs, series, correlation; prints a table and writes JSON
	@$(BIN)/python -m bench

bench-diagnosis: $(STAMP) ## diagnose every bundle under BUNDLES=DIR; predictions go to OUT=FILE (WITHOUT=extra,events: as if they had not been saved)
	@$(BIN)/python -m bench.diagnosis $(BUNDLES) -o $(or $(OUT),out/predictions.jsonl) $(if $(WITHOUT),--without $(WITHOUT))

bench-reliability: $(STAMP) ## how often hypotheses of each confidence are right, by PREDICTIONS=FILE of bench-diagnosis and TRUTH=FILE
	@$(BIN)/python -m bench.reliability $(PREDICTIONS) $(TRUTH)

bench-cases: $(STAMP) ## diagnose every case under DIR, and print the verdict beside the right one (ARGS="-o json")
	@$(BIN)/python -m bench.cases $(or $(DIR),bench/data/public-reports-1.tar.xz) $(ARGS)

image: ## the container image, by Docker, else by buildah (IMAGE=name:tag)
	@if docker info >/dev/null 2>&1; then docker build --tag "$(IMAGE)" $(addprefix --build-arg=,$(IMAGE_ARGS)) .; \
	else e2e/cluster/load-image "$(IMAGE)" --build . --only-build $(addprefix --build-arg=,$(IMAGE_ARGS)); fi

release: $(STAMP) ## wheel, chart, SBOM, image, notes and checksums of the last commit, into dist/ (TAG=v1.2.3: only for that version)
	@$(BIN)/python -m release $(if $(TAG),--tag $(TAG))

wheel: $(STAMP) ## of a release the Python package alone
	@$(BIN)/python -m release wheel

chart-package: $(STAMP) ## of a release the Helm chart alone (needs helm)
	@$(BIN)/python -m release chart

sbom: $(STAMP) ## of a release the wheel and the CycloneDX list of what is installed with it
	@$(BIN)/python -m release sbom

image-archive: $(STAMP) ## of a release the container image alone, by Docker or buildah
	@$(BIN)/python -m release image

release-notes: $(STAMP) ## of a release the notes alone: what was committed since the last tag
	@$(BIN)/python -m release notes

manifests: $(STAMP) ## deploy/, the chart's table of values and its schema of destinations (needs helm)
	@$(BIN)/python -m generators.chart_schema && $(BIN)/python -m generators.manifests && $(BIN)/python -m generators.chart_values

e2e: $(STAMP) ## the core scenarios on a real cluster (any KUBECONFIG, else the project's local cluster)
	@$(BIN)/python -m e2e

e2e-failed: $(STAMP) ## only the scenarios that failed in the last run, on a fresh cluster
	@$(BIN)/python -m e2e --failed

e2e-all: $(STAMP) ## all scenarios on a real cluster
	@$(BIN)/python -m e2e --all

e2e-chart: $(STAMP) ## the core scenarios on the operator as users install it: image and chart
	@$(BIN)/python -m e2e --chart

e2e-lifecycle: $(STAMP) ## install, upgrade, rotate a key, uninstall, come back, and do what docs/ say, on the local cluster
	@$(BIN)/python -m e2e.lifecycle

cluster-up: ## a real single-node Kubernetes on this machine, without Docker (needs root)
	@e2e/cluster/up

cluster-down: ## take that cluster down again; leaves nothing
	@e2e/cluster/down

lock: COMPILE = $(BIN)/uv pip compile --quiet --generate-hashes --no-emit-index-url --no-header $(if $(UPGRADE),--upgrade)
lock: $(STAMP) ## renew requirements/*.txt from pyproject.toml (UPGRADE=1: to the newest versions that it allows)
	@$(COMPILE) --universal --python-version 3.11 --extra aws --extra slack --extra postgresql --extra pdf pyproject.toml -o requirements/base.txt
	@$(COMPILE) --universal --python-version 3.11 --all-extras pyproject.toml --group dev -o requirements/dev.txt
	@$(COMPILE) --universal --python-version 3.11 --group pyproject.toml:image -o requirements/image.txt
	@echo uv | $(COMPILE) - -o requirements/bootstrap.txt

.PHONY: help venv demo test test-all test-external lint format bench bench-diagnosis bench-cases e2e e2e-all cluster-up cluster-down lock
.PHONY: generate dashboards picture
.PHONY: image manifests e2e-chart e2e-lifecycle
.PHONY: release wheel chart-package sbom image-archive release-notes
