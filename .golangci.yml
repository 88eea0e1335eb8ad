# `make lint` runs this in every module, with the version that tools/golangci-lint.sh pins.
version: "2"

linters:
  # The other standard linters are not here because they check all files, not only new ones:
  # `make lint` runs staticcheck, which includes unused, and `make vet` runs go vet.
  default: none
  enable:
    - errcheck
    - errorlint
    - ineffassign
    - nolintlint
    - reassign
    - unconvert
  settings:
    errcheck: # to ignore an error elsewhere, write `_ =` and say why
      exclude-functions:
        - (net/http.ResponseWriter).Write
        - (*soak/run.Run).Release # as Close
        # These keep their error for later.
        - (*soak/cmd/soak/internal/cli.env).printJSON
        - (*soak/cmd/soak/internal/cli.env).printSummary
        - (*soak/cmd/soak/internal/cli.env).printText
        - (*soak/cmd/soak/internal/cli.env).table
        - (*soak/cmd/soak/internal/cli.env).wrote
        - (*soak/internal/kafka/survey.Survey).failed
    errorlint:
      errorf: false # %v is how an error hides its cause from errors.Is
    nolintlint:
      require-explanation: true
      require-specific: true
  exclusions:
    presets:
      - std-error-handling # Close, Flush, os.Remove and printing

issues:
  new-from-rev: e60aad27 # 0.10.0. Older lines stay as they are.
  max-issues-per-linter: 0
  max-same-issues: 0

run:
  allow-parallel-runners: true # several checkouts on one machine
