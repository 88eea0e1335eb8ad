# Fails a pull request only for what its base does not have. Put it into your server's repository, as
# .github/workflows/soak-pull-request.yml. Write soak.yaml, a profile whose variable binary names the
# program that make builds. Name your copy of Soak in SOAK_REPOSITORY below. It must be public, because
# a pull request from a fork gets no secrets and no variables. The cache serves only if the same source
# gives the same program, wherever it is built: in Go, use -trimpath and -buildvcs=false.
name: soak-pull-request
on:
  pull_request:
  push:
    branches: [main] # your base. Its gate fills the cache, which pull requests only read
permissions:
  contents: read
env:
  SOAK_REPOSITORY: OWNER/NAME
  SERVER: bin/server

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 2
      - name: Check out the base # the event's base.sha may be older than what GitHub has merged into
        run: git worktree add --detach .base HEAD^1
      - uses: actions/checkout@v5
        with:
          repository: ${{ env.SOAK_REPOSITORY }}
          path: .soak
      - uses: actions/setup-go@v6
        with:
          go-version-file: .soak/go.mod
          cache-dependency-path: .soak/go.sum
      - name: Build Soak
        run: |
          CGO_ENABLED=0 go build -C .soak -o "$RUNNER_TEMP/bin/soak" ./cmd/soak
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
      - name: Build both servers
        run: make && make -C .base
      - name: Fetch the results of the base
        uses: actions/cache/restore@v4
        with:
          path: results/suite-cache
          key: pr-soak-${{ github.sha }}
          restore-keys: pr-soak- # the nightly workflow restores any key that begins with soak-
      - name: Compare the two builds, unless the server is unchanged
        if: github.event_name == 'pull_request'
        run: |
          if cmp -s "$SERVER" ".base/$SERVER"; then exit 0; fi
          exec soak gate --profile ./soak.yaml --driver process --set binary="./$SERVER" --baseline binary="./.base/$SERVER"
      - name: Record what the base does # its old failures, and tests without a verdict, are expected
        if: github.event_name == 'push'
        run: soak gate --profile ./soak.yaml --driver process --set binary="./$SERVER" || [[ $? == [13] ]]
      - name: Keep the results of the base
        if: github.event_name == 'push'
        uses: actions/cache/save@v4
        with:
          path: results/suite-cache
          key: pr-soak-${{ github.sha }}
      - name: Show the verdict
        if: always() && hashFiles('results/gates/*/summary.md') != ''
        run: cat results/gates/latest/summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: soak-gate
          path: results
          retention-days: 7
