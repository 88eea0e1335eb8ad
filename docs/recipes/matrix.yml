# Splits a gate among eight runners, and gives one verdict. Put it into your server's repository, as
# .github/workflows/gate.yml. Write release.yaml, your gate file, and name your copy of Soak in
# SOAK_REPOSITORY below. If that copy is private, store a token that can read it in the secret SOAK_TOKEN.
name: gate
on: workflow_dispatch
permissions:
  contents: read
env:
  SOAK_REPOSITORY: OWNER/NAME

jobs:
  build: # once, because the merge refuses shards of different builds
    runs-on: ubuntu-latest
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
      - name: Build Soak, and your server into bin/
        run: |
          CGO_ENABLED=0 go build -C .soak -o "$PWD/bin/soak" ./cmd/soak
          make
          tar -cf bin.tar bin # an artifact keeps no file modes
      - uses: actions/upload-artifact@v6
        with: {name: bin, path: bin.tar, overwrite: true}

  shard:
    needs: build
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        number: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with: {name: bin}
      - run: tar -xf bin.tar
      - run: exec bin/soak gate release.yaml --shard ${{ matrix.number }}/${{ strategy.job-total }} --out part
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          # Each attempt has its own, so that a repeated job cannot replace a violation.
          name: part-${{ matrix.number }}-${{ github.run_attempt }}
          path: |
            part
            !part/latest
            !part/gates/latest

  verdict: # make this the required check
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v7
        with: {name: bin}
      - uses: actions/download-artifact@v7
        with: {pattern: "part-*", path: parts}
      - run: tar -xf bin.tar
      - run: bin/soak merge parts --out results
      - if: always()
        run: |
          cat results/gates/latest/summary.md >> "$GITHUB_STEP_SUMMARY"
          bin/soak export gates/latest --to gate.zip
      - uses: actions/upload-artifact@v6
        if: always()
        with: {name: gate, path: gate.zip, overwrite: true}
