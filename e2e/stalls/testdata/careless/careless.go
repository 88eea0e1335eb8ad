// Package careless says which care for its disk a changed broker lacks. With SOAK_CARELESS=write it
// acknowledges records that it has failed to write. With rename it renames files that it has not
// synced. With age it has the defects of ageEdits.
package careless

import "os"

var lack = os.Getenv("SOAK_CARELESS")

// About reports whether the broker lacks this care.
func About(what string) bool { return lack == what }
