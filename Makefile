# `make grade` and `make test` install what they need on a fresh machine. `make` lists all targets.

ROOT    = solutions
LAB     =
ARGS    =
JOBS    = 2
PORT    = 8000
MINUTES = 10
# The parts of the slow tier to run; .ci/run describes them. The default is all.
PART    =
# `make test ALL=1` is `make test-all`, and `make test-slow ALL=1` adds the nightly tier.
ALL     =
# The Python that creates .venv. The default is the one that .venv already uses, or python3.
PYTHON ?=
# The arguments of `make address` and `make release`, which never come from the environment.
URL     =
BOOK    =
VERSION =

# The tests start hundreds of processes. Without cached bytecode, each would compile the project again.
export PYTHONDONTWRITEBYTECODE =

PY     = .venv/bin/python
PYTEST = $(PY) -m pytest -n $(JOBS) --dist worksteal
MYPY   = $(PY) -m mypy
# The directories to type-check. The node library is checked together with the autograder.
LAB_STUBS     = $(filter-out labs/node/,$(sort $(dir $(wildcard labs/*/*.py))))
LAB_SOLUTIONS = $(sort $(dir $(wildcard solutions/*/*.py)))

# The book's programs and the example lab, which are type-checked as solution directories of their own.
EXAMPLE       = autograder/course/authoring/example
PROGRAMS      = $(wildcard book/programs/*/*.py book/programs/*/*/*.py $(EXAMPLE)/*/*.py $(EXAMPLE)/*/*/*.py)

# Install these parts of .venv unless they are there already; .ci/environment describes them.
install = @sh .ci/environment '$(PYTHON)' $(1)
labs    = $(addprefix --lab=,$(LAB))

.PHONY: help environment grade test test-all test-fast test-slow test-lab quick lint layers format types stubs
.PHONY: scripts snapshots prices unit reference book serve bench soak address release clean
.NOTPARALLEL:

help: ## List these targets
	@echo 'usage: make TARGET [ROOT=solutions] [LAB=mapreduce] [ARGS=...] [PYTHON=python3.12]'
	@echo
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-12s %s\n", $$1, $$2 }' Makefile

environment: ## Install every package into .venv, including nbgrader and the development tools
	$(call install,all)

grade: ## Grade the directory ROOT in LAB (one or more); ARGS=--verbose lists every test
	$(call install,grader)
	@$(PY) -m autograder grade $(ROOT) $(labs) $(ARGS)

test: $(if $(ALL),test-all,$(if $(LAB),test-lab,test-fast)) ## Run the fast tier; with LAB, that lab's suite, mutants and alternative solutions

test-all: ALL = 1
test-all: test-fast test-slow ## Run the fast, slow and nightly tiers

test-fast: quick
	@echo '== reference solutions, a sample of each suite'
	@$(PYTEST) solutions -p tests.reference --seeds 1 --prefer-inline --short

# Without its cached cell outputs, the book is built from scratch.
test-slow: environment $(if $(filter suites,$(or $(PART),suites)),reference) ## Run the slow tier: mutants, attacks, book, browser, nbgrader
	@echo '== slow tests'
	@rm -rf _build/.outputs
	@$(PYTEST) --durations 30 tests -m 'slow$(if $(ALL),, and not nightly)' $(addprefix --part=,$(PART)) $(ARGS)

test-lab: environment stubs reference
	@echo '== mutants and alternative solutions'
	@$(PYTEST) tests/mutants tests/suites tests/soak $(labs) $(ARGS)

quick: environment lint layers types stubs ## Run the fast tier without the reference solutions
	@echo '== fast tests'
	@$(PYTEST) tests -m 'not slow' $(ARGS)

lint: ## Check format and lint
	$(call install,ruff)
	@echo '== format and lint'
	@$(PY) -m ruff format --check --quiet . || { echo 'Not formatted: run `make format`.'; exit 1; }
	@$(PY) -m ruff check --quiet .

layers: environment ## Check that each package imports only the layers below it
	@echo '== layers'
	@report=$$(.venv/bin/lint-imports --no-cache) || { echo "$$report"; exit 1; }

format: ## Format the code and apply the linter's fixes
	$(call install,ruff)
	@$(PY) -m ruff check --fix-only --quiet .
	@$(PY) -m ruff format .

# Each solution directory is checked separately, because they contain modules of the same names.
# The runs share a cache, so that the libraries and the autograder are analyzed once.
types: environment ## Check types
	@echo '== types'
	@MYPYPATH= $(MYPY) $(wildcard autograder labs/node book pytest_*.py .ci/*.py)
	@$(if $(PROGRAMS),MYPYPATH=book/programs:labs:$(EXAMPLE) $(MYPY) $(PROGRAMS))
	@$(if $(LAB_SOLUTIONS),MYPYPATH=solutions $(MYPY) $(LAB_SOLUTIONS))
	@$(if $(LAB_STUBS),MYPYPATH=labs $(MYPY) $(LAB_STUBS))

# No other target depends on this one, because they must work without Node.js.
scripts: ## Lint the JavaScript and check its types; needs Node.js and npm
	@echo '== scripts'
	@bash .ci/scripts/check

stubs: ## Check that labs/ is up to date with solutions/
	$(call install,course)
	@echo '== stubs'
	@$(PY) -m autograder stubs --check

snapshots: environment ## Regenerate the snapshots of wording and the recorded games, or those of ARGS=TEST_FILE
	@$(PY) -m pytest $(or $(ARGS),tests) -m snapshot --snapshot-update

prices: ## Regenerate the scores of common mistakes, optionally in one LAB; review their diff
	$(call install,grader)
	@$(PY) -m tests.mutants.prices $(LAB)

unit: environment ## Run the tests in tests/ from all tiers; select some with ARGS='-k clock'
	@echo '== tests'
	@$(PYTEST) --durations 60 --durations-min 3 tests $(ARGS)

reference: ## Check that the reference solutions earn every point, on three seeds
	$(call install,grader)
	@echo '== reference solutions'
	@rm -rf _build/.reference
	@$(PYTEST) $(if $(LAB),$(addprefix solutions/,$(LAB)),solutions) -p tests.reference

# A chapter's cell outputs are cached in _build/.outputs until its code or dependencies change.
book: ## Build the book as a site in _build/html; warnings are errors
	$(call install,course)
	@echo '== book'
	@rm -rf _build/html _build/.doctrees
	@.venv/bin/jupyter-book build book -W -n --keep-going -q

serve: ## Serve the book on this machine (PORT=8000), building it first if needed
	$(call install,course)
	@test -f _build/html/index.html || $(MAKE) --no-print-directory book
	@$(PY) -m http.server --bind 127.0.0.1 --directory _build/html $(PORT)

bench: environment ## Run the benchmarks (several minutes); select some with ARGS='steps kv'
	@$(PY) -m tests.bench $(ARGS)

soak: ## Run solutions and mutants on fresh seeds for MINUTES=10, optionally in one LAB
	$(call install,grader)
	@$(PY) -m tests.soak --minutes $(MINUTES) --jobs $(JOBS) $(labs) $(ARGS)

address: ## Set the public address of the repository (URL=) and, optionally, of the book (BOOK=)
	$(call install,grader)
	@$(PY) .ci/release.py address '$(URL)' --book '$(BOOK)'

release: environment ## Edit the files for the release VERSION=1.0.0; this commits and uploads nothing
	@$(PY) .ci/release.py prepare '$(VERSION)'

clean: ## Remove .venv and all generated files
	@rm -rf .venv .mypy_cache .pytest_cache .ruff_cache _build build dist ./*.egg-info
	@find . -name __pycache__ -type d -prune -exec rm -rf {} +
