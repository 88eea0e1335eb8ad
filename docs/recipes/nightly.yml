# Tests your server every night. Put it into your server's repository, as .github/workflows/soak.yml.
# Write soak.yaml, the profile of your server, and name your copy of Soak in SOAK_REPOSITORY below.
# If that copy is private, store a token that can read it in the secret SOAK_TOKEN.
name: soak
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
concurrency: soak # two runs at once would each save a history without the other
permissions:
  contents: read
env:
  SOAK_REPOSITORY: OWNER/NAME

jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/checkout@v5
        with:
          repository: ${{ env.SOAK_REPOSITORY }}
          token: ${{ secrets.SOAK_TOKEN || github.token }} # the job's own token reads no other private repository
          persist-credentials: false
          path: .soak
      - uses: actions/setup-go@v6
        with:
          go-version-file: .soak/go.mod
          cache-dependency-path: .soak/go.sum
      - name: Build Soak
        run: |
          CGO_ENABLED=0 go build -C .soak -o "$RUNNER_TEMP/bin/soak" ./cmd/soak
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
      - name: Build your server
        run: make
      - name: Fetch the earlier nights
        uses: actions/cache/restore@v4
        with:
          path: results
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: soak-
      - name: Remove the last verdict # a hunt that is killed while it starts writes none
        run: rm -f results/hunt-*/summary.md results/hunt-*/junit.xml
      - name: Hunt for an hour
        # exec: a cancelled job sends its signals to this process alone.
        run: exec soak hunt --profile ./soak.yaml --driver process --time 1h --label "${GITHUB_SHA:0:12}" -q
      - name: Show the verdict and the failures
        if: always()
        run: cat results/hunt-*/summary.md >> "$GITHUB_STEP_SUMMARY"
      - name: Keep this night
        if: always()
        uses: actions/cache/save@v4
        with:
          path: results
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: soak-hunt
          path: results
          retention-days: 30
