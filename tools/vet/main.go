// Command vet is go vet for the platform that GOOS and GOARCH name. tools/check.sh runs it.
//
// go vet first compiles every dependency for that platform, which takes minutes. This command runs
// the same analyzers, and reads the types from source.
package main

import (
	"golang.org/x/tools/go/analysis/multichecker"
	"golang.org/x/tools/go/analysis/suite/vet"
)

func main() { multichecker.Main(vet.Suite...) }
