# Run `make` without arguments to list the targets. They are only shortcuts: CI runs .ci/run and does not use make.

.DEFAULT_GOAL := help
.PHONY: help quick check build test race tidy lint fuzz interop bench pictures cover docker dist notices clean

FUZZ_SECONDS ?= 60
BENCH ?= --help
IMAGE ?= troupe:dev

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z]+:.*## / { printf "  %-10s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

quick: ## test your change and the core, in about a minute
	@.ci/run quick

check: ## run the gate (`.ci/run all` runs everything that CI runs)
	@.ci/run

build: ## build the static binary bin/troupe
	CGO_ENABLED=0 go build -trimpath -o bin/troupe ./cmd/troupe

test: ## run all tests that need only Go
	go test -tags full ./...

race: ## run the same tests with the race detector (needs a C compiler)
	go test -tags full -race ./...

tidy: ## check the style rules
	@go run ./cmd/tools/tidy

lint: ## run golangci-lint on new lines (the first run builds it, which takes minutes)
	@.ci/run lint

fuzz: ## run each fuzz target for FUZZ_SECONDS seconds
	@FUZZ_SECONDS=$(FUZZ_SECONDS) .ci/run fuzz

interop: ## test with third-party ZooKeeper clients, including the slow tests (installs missing packages)
	server/tests/interop/run

bench: build ## run the load generator with the arguments in BENCH="..."
	bin/troupe bench $(BENCH)

pictures: ## retake the pictures of the console in the README and the manual (needs Chromium)
	go test -tags browser ./server/tests/browser -run TestPictures -pictures -timeout 10m

cover: ## measure test coverage and write bin/coverage.html
	@mkdir -p bin
	go test -tags full -coverpkg=./... -coverprofile=bin/coverage.out ./...
	go tool cover -html=bin/coverage.out -o bin/coverage.html
	@go tool cover -func=bin/coverage.out | tail -n 1

docker: ## build a container image with the tag IMAGE, and with the default tag of the Helm chart
	docker build -t $(IMAGE) -t troupe:$(shell sed -n 's/^appVersion: //p' cmd/troupe/deploy/chart/Chart.yaml) .

dist: ## build the release binaries, Debian and RPM packages and container images into dist
	go run ./cmd/troupe/deploy/build

notices: ## update the license notices after a change of dependencies
	@mkdir -p bin
	go run -C cmd/troupe/deploy/build/packager ./notices >bin/notices
	mv bin/notices cmd/internal/command/THIRD-PARTY-NOTICES

clean: ## remove bin and dist
	rm -rf bin dist
