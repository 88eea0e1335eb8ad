# Fails a pull request only for what its base does not have. Put it into your server's repository, as
# .github/workflows/soak-pull-request.yml. Write soak.yaml, a profile whose variable binary names the
# program that make builds. Set the repository variable SOAK_REPOSITORY to OWNER/NAME of your copy of
# Soak.
name: soak-pull-request
on: pull_request
permissions:
  contents: read
env:
  SERVER: bin/server

jobs:
  hunt:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/checkout@v5
        with:
          ref: ${{ github.event.pull_request.base.sha }}
          path: .base
      - uses: actions/checkout@v5
        with:
          repository: ${{ vars.SOAK_REPOSITORY }}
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
          key: soak-pr-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: soak-pr-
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
          key: soak-pr-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: soak-hunt
          path: results
          retention-days: 7
