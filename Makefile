# Developer commands. `make help` lists them.

SOAK := bin/soak
comma := ,
# Of the Docker engine, which on macOS runs Linux in a virtual machine. Without one: this machine's.
ENGINE_ARCH = $(or $(shell docker version --format '{{.Server.Arch}}' 2>/dev/null),$(shell go env GOARCH))
LINT := go tool -modfile=tools/go.mod staticcheck

.PHONY: help build release test browser kafka known fresh broken attached clients pictures check lint vet apidiff accept kills campaign bench fuzz clean

help: ## list the targets
	@awk -F':.*## ' '/^[a-z-]+:.*## /{printf "  %-10s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## bin/soak, the one to use in scripts and CI, and bin/broker for the Dockerfile (Linux, the engine's architecture); both static
	CGO_ENABLED=0 go build -trimpath -o $(SOAK) ./cmd/soak
	CGO_ENABLED=0 GOOS=linux GOARCH=$(ENGINE_ARCH) go build -trimpath -o bin/broker ./cmd/broker

release: ## archives for linux and darwin, amd64 and arm64, in dist/
	tools/release.sh

test: ## all tests, with the skipped ones and why
	@GOFLAGS="$(GOFLAGS) -v -timeout=30m" go test ./... > test.out 2>&1; code=$$?; \
	 grep -E '^(ok|FAIL|---|panic:|\?)' test.out | grep -v '^--- PASS' ; \
	 echo 'skipped:'; grep -A1 -E '^ *--- SKIP' test.out || echo '  none'; exit $$code

browser: ## the tests of reports and gates' pages in chromium (a module of its own; SHOTS=DIR keeps pictures)
	cd e2e/browser && SHOTS=$(abspath $(SHOTS)) go test ./...

kafka: ## the tests with a real Apache Kafka (a module of its own; needs Java and Maven)
	cd e2e/kafka && go test -timeout 40m ./...

known: ## find fixed bugs of Kafka again in the releases that had them, with the fixed ones as a control (15 minutes)
	cd e2e/kafka && go test -v -timeout 1h -run 'FixedBugs|ControllerFreezes' . -known

fresh: ## the default run on Apache Kafka, N times each: processes, containers, unsafe settings and their controls (two hours; N=10, VERSION=3.9.2, OUT=DIR)
	cd e2e/kafka && go test -v -timeout 0 -run TheDefaultRun . -fresh -runs $(or $(N),10) -kafka $(or $(VERSION),4.3.1) -keep $(abspath $(or $(OUT),results/fresh))

broken: ## break a running Apache Kafka N times by containers and by commands, and kill the runner in each kind of fault (about an hour; N=10, VERSION=3.9.2, OUT=DIR)
	cd e2e/kafka && go test -v -timeout 0 -run SoakBreaks . -kills kill,pause,partition -runs $(or $(N),10) -kafka $(or $(VERSION),4.3.1) -keep $(abspath $(or $(OUT),results/broken))

attached: ## watch a real Apache Kafka: N rolling restarts must hold, N losses of records be found (about an hour; N=10, VERSION=3.9.2, OUT=DIR)
	cd e2e/kafka && go test -v -timeout 0 -run 'RollingRestart|KafkaLoses' . -runs $(or $(N),10) -kafka $(or $(VERSION),4.3.1) -keep $(abspath $(or $(OUT),results/attached))

clients: ## Java's client, librdkafka, franz-go and kafka-go, on Soak's broker and on Apache Kafka (a module of its own; needs Java and Maven)
	cd e2e/clients && go test ./...

pictures: build ## draw docs/pictures anew, on an idle machine (2 minutes; Linux with chromium)
	cd e2e/browser && PICTURES=$(abspath docs/pictures) SOAK=$(abspath $(SOAK)) go test -count=1 -run Pictures .

check: lint vet apidiff test browser kafka clients ## what CI runs: format, vet, lint, all tests

lint: ## gofmt and staticcheck
	@test -z "$$(gofmt -l .)" || { gofmt -l .; echo 'error: not formatted; run gofmt -w .'; exit 1; }
	$(LINT) ./...

vet: ## go vet, here and for linux/arm64 and darwin/arm64
	go vet ./...
	GOOS=linux GOARCH=arm64 go vet ./...
	GOOS=darwin GOARCH=arm64 go vet ./...

apidiff: ## no exported name of the last release is gone or changed
	tools/apidiff.sh

accept: ## the acceptance runs: every bug and the clean broker, N times on both drivers (over an hour; N=10)
	go test -v -timeout 0 -parallel 1 -count $(or $(N),10) -run '(ACleanRunHolds|TheStorysBugsAreFound)/($(subst $(comma),|,$(DRIVERS)))' ./e2e -args -whole

kills: build ## the runner killed with SIGKILL in each kind of fault: nothing may stay broken or left (about 15 minutes; N=50)
	go run ./e2e/kills -soak $(SOAK) -n $(or $(N),50) -drivers $(if $(DRIVERS),$(DRIVERS),process$(comma)docker)

campaign: build ## nightly: plant every bug in the simulator, then 100,000 seeds of the clean broker (SEEDS=N, FROM=N, OUT=DIR; goes on where it was)
	$(SOAK) selftest
	$(SOAK) campaign --seeds $(or $(SEEDS),100000) --from $(or $(FROM),1) --out $(or $(OUT),results/campaign)

bench: build ## whole clusters on both drivers (DRIVERS=process; a module of its own), then benchmarks of the hot paths
	cd e2e/bench && go run . -soak $(abspath $(SOAK)) -drivers $(or $(DRIVERS),process$(comma)docker)
	go test -run '^$$' -bench . -benchmem ./...

fuzz: ## each decoder of outside bytes for 30 s
	@for p in $$(grep -rl '^func Fuzz' --include=*_test.go . | xargs -n1 dirname | sort -u); do \
	  for f in $$(grep -ho '^func Fuzz[A-Za-z0-9]*' $$p/*_test.go | awk '{print $$2}'); do \
	    echo "$$p $$f"; go test -run '^$$' -fuzz "^$$f\$$" -fuzztime 30s $$p || exit 1; done; done

clean: ## build output; leftovers of runs are removed by `soak clean`
	rm -rf bin dist test.out
