# Fails a pull request only for what its base does not have. Put it into your server's repository, as
# .github/workflows/soak-pull-request.yml. Write soak.yaml, a profile whose variable binary names the
# program that make builds. Name your copy of Soak in SOAK_REPOSITORY below. It must be public, because
# a pull request from a fork gets no secrets and no variables.
name: soak-pull-request
on:
  pull_request:
  push:
    branches: [main] # your base. Pull requests share only its cache, which settles the old failures
permissions:
  contents: read
env:
  SOAK_REPOSITORY: OWNER/NAME
  SERVER: bin/server

jobs:
  hunt:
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
      - name: Fetch what earlier hunts have settled
        uses: actions/cache/restore@v4
        with:
          path: results
          key: pr-soak-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: pr-soak- # the nightly workflow restores any key that begins with soak-
      - name: Remove the last verdict # a hunt that is killed while it starts writes none
        run: rm -f results/hunt-*/summary.md results/hunt-*/junit.xml
      - name: Hunt, unless the server is unchanged
        run: |
          if cmp -s "$SERVER" ".base/$SERVER"; then exit 0; fi
          exec soak hunt --profile ./soak.yaml --driver process --set binary="./$SERVER" --baseline binary="./.base/$SERVER" --time 20m -q
      - name: Show what is new
        if: failure()
        run: cat results/hunt-*/summary.md >> "$GITHUB_STEP_SUMMARY"
      - name: Keep the tries
        if: always()
        uses: actions/cache/save@v4
        with:
          path: results
          key: pr-soak-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: soak-hunt
          path: results
          retention-days: 7
