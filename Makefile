# The commands to learn. Each is a line or two over scripts/ and the tools of .venv.
.DEFAULT_GOAL := help
.PHONY: help build debug tools annotate fmt lint linters types test check bench benchmarks mutants sanitize replay docs reference lock release clean

PY := .venv/bin/python
BIN := .venv/bin
CYTHON_FILES = $(shell find oms gateways -name '*.pyx' -o -name '*.px[di]')

help: ## List these commands
	@sed -n 's/^\([a-z]*\):.*## /\1\t/p' Makefile | expand -t 12

build: ## Compile the release build, and install the development tools
	@QUORATE_DEBUG=0 scripts/setup --dev

debug: ## Compile with all checks, for `make test` (`make build` restores the release build)
	@QUORATE_DEBUG=1 scripts/setup --dev

# This is the prerequisite of the commands that work with either build.
tools:
	@scripts/setup --dev --keep-debug

annotate: tools ## Write Cython's report to build/annotate (yellow lines call Python)
	@mkdir -p build/annotate
	$(BIN)/cython -3 -X boundscheck=False,wraparound=False,cdivision=True,initializedcheck=False \
	  -a -o build/annotate/engine.c oms/_core/engine.pyx

fmt: tools ## Format the code and apply safe lint fixes
	$(BIN)/ruff format .
	$(BIN)/ruff check --fix .

lint: linters ## Run ruff, cython-lint and scripts/tidy.py
	$(PY) scripts/tidy.py

linters: tools
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	@if [ -n "$(CYTHON_FILES)" ]; then PATH="$(BIN):$$PATH" $(BIN)/cython-lint $(CYTHON_FILES); fi

types: tools ## Run mypy in strict mode, for Linux and macOS
	$(PY) scripts/build_cache mypy .mypy_cache/linux --platform linux
	$(PY) scripts/build_cache mypy .mypy_cache/darwin --platform darwin oms pytest_quorate

test: ## Run the quick list (TESTS=--all for the CI list, TESTS="tests/unit -k replace" for a selection)
	@scripts/test $(TESTS)

check: lint types test ## Run lint, types and test, which every change must pass

bench: build ## Run the microbenchmarks
	$(PY) perf/bench_messages.py --fast
	$(PY) perf/bench_codec.py --fast
	$(PY) perf/micro_engine.py --fast

benchmarks: build ## Measure the published figures (RECORDINGS=DIR, ONLY="latency failover")
	$(PY) -m perf.run_benchmarks $(if $(RECORDINGS),--recordings "$(RECORDINGS)") $(ONLY)

sanitize: tools ## Test the engine with the compiler's sanitizers
	@scripts/sanitize

mutants: tools ## Run the mutation tests, which check that deliberate bugs are detected
	$(PY) -m tests.mutants

replay: ## Repeat a randomized test run: make replay SEED=123 [TESTS=tests/properties]
	@QUORATE_SEED=$(or $(SEED),$(error SEED is required)) scripts/test $(or $(TESTS),tests/properties)

docs: tools ## Check the manual's links, and build it as a site in build/site
	$(PY) scripts/tidy.py --documents
	$(BIN)/sphinx-build --quiet --fail-on-warning --fresh-env --conf-dir docs . build/site
	@echo "Open build/site/docs/index.html in a browser."

reference: tools ## Regenerate the fields of the limits, and the pages in docs/reference
	$(PY) -m scripts.reference.limit_fields
	$(PY) -m scripts.reference

lock: tools ## Write the installed versions to requirements.lock
	@{ sed -n '/^#/p' requirements.lock; \
	   $(PY) -m pip freeze --all --exclude-editable \
	     | grep -viE '^(pip|wheel|quorate.venue)([ =@]|$$)'; } >requirements.lock.new
	@mv requirements.lock.new requirements.lock

release: build ## Build the distributions in dist/, if the release run has passed for this commit
	@scripts/test --release-status
	@scripts/release

clean: ## Remove build output and caches, but keep .venv and the build cache
	rm -rf build dist *.egg-info .pytest_cache .mypy_cache .ruff_cache .hypothesis
	find oms gateways pytest_quorate tests scripts perf -name __pycache__ -type d -prune -exec rm -rf {} +
	find oms gateways -name '*.so' -delete
	find oms -name '*.c' -delete
	@rm -f .venv/.setup-stamp.sources .venv/.setup-stamp.debug
