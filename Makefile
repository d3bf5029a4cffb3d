# All tools come from npm packages. Needs only Node.js, npm and make, except for `make compat`.
# This file must work with the make 3.81 and the Bash 3.2 of macOS.
SHELL := /bin/bash
.DEFAULT_GOAL := help
# Otherwise make searches its built-in rules for each source file, which takes more than a second.
MAKEFLAGS += --no-builtin-rules
.SUFFIXES:

# An unfit Node.js stops make here, with one line, before any rule has installed something.
ifneq ($(filter-out help clean,$(MAKECMDGOALS)),)
node_problem := $(shell if ! command -v node > /dev/null; then echo 'node is not in the PATH; install Node.js in its latest LTS release'; \
	elif ! line=$$(node clients/check-node.cjs 2>&1); then echo "$$line"; fi)
$(if $(node_problem),$(error $(node_problem)))
endif

PORT ?= 9092
DATA ?= ./data
# Some shells export the machine's name as HOST, so only the command line sets it.
HOST =
SECONDS ?= 3600

installed := node_modules/.package-lock.json
codecs := build/.codecs
compiled := build/.compiled
built := build/.built
command := build/bin/main.cjs
node_stamp := build/.node-$(shell node --version 2> /dev/null)
rooms := src test protocol packaging compat
sources := $(shell find $(rooms) -type f \( -name '*.ts' -o -name '*.json' -o -path 'src/console/*' \) \
	-not -path 'src/wire/generated/*' -not -name '.*' 2> /dev/null)
contract := $(filter protocol/%,$(sources))
shipped := $(filter src/% packaging/%,$(sources))
path := PATH="$(CURDIR)/node_modules/.bin:$$PATH"

# Node.js runs the tests from their sources.
# The name of a test file says which command runs it: see "Test files" in CONTRIBUTING.md.
tests := $(sort $(filter test/%.test.ts,$(sources)))
plain_tests := $(foreach file,$(tests),$(if $(suffix $(file:.test.ts=)),,$(file)))

.PHONY: help run test test-system test-long quick build check compat consistency fuzz mutate bench image binary clients release clean

help: ## lists the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-11s %s\n", $$1, $$2 }' Makefile

# Once everything is compiled, an incremental build is faster than the partial ones of `run` and `test`.
run: $(if $(wildcard $(compiled)),$(built),$(command)) ## runs the broker on localhost:9092, with its data in ./data, after a build if necessary (HOST=, PORT=, DATA=)
	@BLUMFELD_MAKE_RUN=true exec node $(command) start --port $(PORT) --data-dir $(DATA) $(if $(HOST),--host $(HOST))

test: $(if $(wildcard $(compiled)),$(built),$(command)) ## runs the tests of the rooms, and kafkajs against a broker
	@MAKEFLAGS= ORDER=$${ORDER:-random} $(path) mocha --reporter-option durations=build/test-durations.txt $(plain_tests)
	@echo 'Left out: types, format and lint (make check); commands, parts of the laboratory, prove, long random searches, most clusters,' \
		'older data, packaging and examples (make test-system); long proofs (make test-long); the browser and other clients (make compat).'

test-system: $(built) ## runs the costly tests: commands, parts of the laboratory, prove, long random searches, most clusters, older data, packaging, examples
	@MAKEFLAGS= ORDER=$${ORDER:-random} $(path) mocha --reporter-option durations=build/$@-durations.txt $(filter %.system.test.ts,$(tests))

test-long: $(built) ## runs the tests that wait for many minutes, which CI leaves out
	@MAKEFLAGS= ORDER=$${ORDER:-random} $(path) mocha --reporter-option durations=build/$@-durations.txt $(filter %.long.test.ts,$(tests))

quick: $(codecs) ## runs the fast tests of all rooms: none that uses a broker, a process, a socket or random input
	@$(path) mocha --jobs 2 $$(node test/support/quick.ts)

build: $(built) ## generates the codecs and compiles everything into build/

check: $(built) ## checks types, format, lint and the rules in test/house.check.test.ts
	@$(path) biome format .
	@$(path) oxlint --type-aware --deny-warnings src protocol packaging test compat
	@$(path) mocha --no-parallel --reporter dot $(filter %.check.test.ts,$(tests))

compat: $(built) ## tests with clients in many languages and Apache Kafka's own tools, and compares with Apache Kafka
	@compat/run

consistency: $(built) ## checks transactions during faults, for an hour each with one broker and with a cluster (SECONDS=, SEED=)
	@CONSISTENCY_SECONDS=$(SECONDS) compat/run consistency

fuzz: $(built) ## tests random and damaged requests, handshakes and files for ten minutes, and disk errors at every operation
	@THOROUGH=1 $(path) mocha --no-config test/hostile/disk-errors.system.test.ts
	@SEED=$${SEED:-$$RANDOM} FUZZ_SECONDS=$${FUZZ_SECONDS:-600} compat/run fuzz

mutate: $(built) ## plants mistakes in the changed lines, and lists those that no test notices (WITH=)
	@node build/compat/mutation/main.js $(WITH)

bench: $(built) ## compares the performance with Apache Kafka
	@compat/bench/run

image: $(built) ## builds the container image blumfeld:latest and loads it into Docker
	@node build/packaging/image/main.js

binary: $(built) ## builds executables that include Node.js, for Linux, macOS and Windows, in build/release
	@node build/packaging/binary/main.js

clients: binary ## builds the packages for Java and Python, with these executables, in build/release
	@node build/packaging/clients/main.js

release: $(built) ## builds all release files and their checksums in build/release, and tests those that run on this machine
	@node build/packaging/release.js

clean: ## deletes build/ and generated code, but keeps node_modules and ./data
	@rm -rf build src/wire/generated

# The first build takes minutes, so each long step prints a message.
$(installed): package-lock.json
	@echo "Installing npm packages (about a minute)" >&2
	@npm ci --no-fund --no-audit --loglevel=error
	@touch $@

build/lz4-block.wasm: $(filter %.as.ts,$(shipped)) asconfig.json $(installed)
	@node packaging/compile-wasm.mjs

$(codecs): build/lz4-block.wasm $(contract)
	@echo "Generating the codecs for Kafka's protocol" >&2
	@$(path) npm run --silent codecs
	@touch $@

# The compiler does not delete the output of removed source files. Old tests would still run in compat, so it is deleted here.
$(compiled): $(codecs) $(sources) tsconfig.json
	@echo "Compiling (about a minute the first time, later a few seconds)" >&2
	@$(path) tsc -p tsconfig.json
	@$(path) tsc -p src/console
	@comm -23 <(cd build && find $(rooms) -name '*.js' | sed 's/\.js$$//' | sort) \
		<(find $(rooms) -name '*.ts' | sed 's/\.ts$$//' | sort) \
		| while read -r gone; do rm -f "build/$$gone".{js,js.map,d.ts}; done
	@touch $@

# The bundles contain V8's code caches, which fit only one release of Node.js.
$(node_stamp):
	@mkdir -p build && rm -f build/.node-* && touch $@

# The bundles do not depend on the tests, so a change of tests does not rebuild them.
$(built): $(codecs) $(shipped) $(node_stamp) tsconfig.json | $(compiled)
	@echo "Bundling the command line, the library and the console" >&2
	@npm run --silent bundle
	@touch $@

# Only what runs. Declarations take most of the compiler's time, so they are left out unless an installation has built them.
has_types := $(wildcard build/bin/types)
$(command): $(codecs) $(shipped) $(node_stamp) tsconfig.json tsconfig.package.json
	@echo "Compiling and bundling the broker" >&2
	@$(path) tsc -p tsconfig.package.json $(if $(has_types),,--declaration false)
	@node build/packaging/bundle.js $(if $(has_types),,--without-types)
