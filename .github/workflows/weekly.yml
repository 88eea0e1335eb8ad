name: Weekly

# The suites that are too slow for each commit. `make help-all` says what each does.
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        suite:
          - accept N=1
          - platforms
          - weekly
          - companions
          - identities
          - causes
          - stalls N=1
          - stops
          - leaks
          - crash-points
          - power-losses
          - old-age
          - variants
          - upgrades
          - client-harm
          - known
          - kafka4 N=1
          - coordinators N=1
          - fresh N=1
          - production N=1
          - nightly
          - test-cluster
          - jobs
          - pods N=1
          - pod-coordinators
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          fetch-depth: 0 # some tests compare with older commits
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: "1.27"
          cache: false # root fills it, so the runner's user could not save it
      # For Kubernetes.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      # As root, since it installs packages and starts a kubelet.
      - name: make ${{ matrix.suite }}
        env:
          SUITE: ${{ matrix.suite }}
        run: |
          sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
          sudo env "PATH=$PATH:/usr/sbin:/sbin" CI=true .ci/run make $SUITE
