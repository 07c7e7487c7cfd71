# The few commands a contributor needs. Everything else is in package.json.
.DEFAULT_GOAL := help
.PHONY: help demo demo-down lab lab-down test test-unit test-e2e test-changed test-all test-databases simulate test-faults test-kind bench lab-binaries crds release image test-image publish

# Some versions of make ignore a changed PATH unless SHELL is set.
SHELL := /bin/bash
ifneq ($(filter-out help image test-image publish,$(MAKECMDGOALS)),)
export PATH := $(or $(shell hack/node-path.sh),$(error no supported Node.js))
endif

# The other tiers compile the exact versions that hack/lab/README.md lists.
demo lab test test-kind: export ANTIPODE_LAB_PREBUILT ?= 1

# The benchmarks on kind run `make image`, which must not inherit their ARGS.
unexport ARGS
MAKEOVERRIDES =

help: ## Show this list
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# Reinstalls when the lock file changes. The stamp is inside node_modules, so it is removed with it.
node_modules/.installed: package.json package-lock.json
	@npm ci --no-audit --no-fund >&2
	@touch $@

demo: node_modules/.installed ## Protect a sample shop, kill its region and fail over (ENGINE=velero, ON=containers, VERBOSE=1)
	@ENGINE=$(ENGINE) ON=$(ON) node hack/demo/demo.ts

demo-down: node_modules/.installed ## Stop the demo's clusters and remove their files
	@node hack/demo/down.ts

lab: node_modules/.installed ## Start the lab with Antipode installed: make lab > lab.env && . ./lab.env
	@node hack/installed-lab.ts

lab-down: node_modules/.installed ## Stop the lab and remove its files
	@node hack/lab/cli.ts down

test: node_modules/.installed ## Static checks, unit and console tests, a short simulation, and the core end-to-end tests (under 15 minutes)
	@node hack/test/run.ts core

test-e2e: node_modules/.installed ## All end-to-end tests of some areas (AREA=volumes,moves)
	@node hack/test/run.ts areas "$(AREA)"

test-changed: node_modules/.installed ## make test, and the areas affected by your changes (BASE=origin/main)
	@node hack/test/run.ts changed "$(or $(BASE),origin/main)"

test-all: node_modules/.installed ## make test, every area and test-databases, with a random seed (SEED=1 fixes it)
	@node hack/test/run.ts all

test-unit: node_modules/.installed ## Unit tests only; needs no cluster
	@npx vitest run --project unit

test-databases: node_modules/.installed ## The database profiles against real servers; needs root on Debian 12 and micromamba (ARGS="mysql" selects files)
	@test/databases/harness/install.sh >/dev/null
	@npx vitest run --project databases $(ARGS)

simulate: node_modules/.installed ## Run the whole operator through random faults in virtual time; needs no cluster (SEQUENCES=1000, SWEEP=all)
	@node test/simulation/main.ts

test-faults: node_modules/.installed ## Random sequences of actions and overlapping faults (SEQUENCES=50 SEED=1 VOLUMES=Mover; SOAK=60 for minutes)
	@node test/faults/main.ts
	@[ -n "$$SEED$$SOAK" ] || npx vitest run --project e2e dr-test/databases mover/undo mover/unchanged e2e/region postgresql-faults argo-cd-management

test-kind: node_modules/.installed ## Tests with real Pods on kind; needs Docker or podman (ARGS=selection runs each component once; all take six hours)
	@npx vitest run --project kind $(ARGS)

BENCHMARKS := blocks cli cluster commands data database failover mover pauses region replication requests scenarios timing wal
# Only the command line sets this, because some systems export their host name as NAME.
NAME = failover

bench: ## Run a benchmark (NAME=region ARGS=20); test/bench/README.md lists them
	$(if $(filter-out $(BENCHMARKS),$(or $(NAME),none)),$(error NAME="$(NAME)" is not valid. Set it to one of: $(BENCHMARKS)))
bench: $(addprefix bench-,$(filter $(BENCHMARKS),$(NAME)))

.PHONY: $(BENCHMARKS:%=bench-%)
$(BENCHMARKS:%=bench-%): bench-%: node_modules/.installed
	@node $(if $(filter failover,$*),--expose-gc) test/bench/$*.ts $(ARGS)

lab-binaries: node_modules/.installed ## Build all lab programs, including Velero, S3 and CSI (first time: about 30 minutes)
	@node hack/lab/build-binaries.ts

crds: node_modules/.installed ## Regenerate CRDs and reference docs from the schemas
	@node hack/generate-crds.ts
	@node hack/generate-docs.ts

release: node_modules/.installed ## Build the chart, install.yaml, CLI, krew manifest, SBOM and checksums in dist/release (IMAGE=, DOWNLOAD_URL=)
	@node hack/release/release.ts

PACKAGE_VERSION = $(shell sed -n 's/^  "version": "\(.*\)",$$/\1/p' package.json)

image: ## Build the operator's image, tagged with the version (IMAGE=repository ARGS="--push")
	docker build $(ARGS) --build-arg REVISION="$$(git rev-parse HEAD 2>/dev/null || echo unknown)" \
	  --tag "$(or $(IMAGE),antipode):$(PACKAGE_VERSION)" .

test-image: ## Copy and restore a volume with the image's mover (IMAGE=repository ARGS="--platform linux/arm64")
	docker run $(ARGS) --rm --interactive --network none --read-only --volume /tmp --user 0 --entrypoint /usr/local/bin/node \
	  "$(or $(IMAGE),antipode):$(PACKAGE_VERSION)" --input-type=module-typescript <hack/release/check-image.ts

publish: ## Push the chart, and sign it, the image and the checksums (IMAGE=, DIGEST=, CHARTS=, COSIGN_KEY=)
	@hack/release/publish.sh $(PACKAGE_VERSION)
