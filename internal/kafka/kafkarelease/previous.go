package kafkarelease

import (
	"fmt"
	"slices"
	"strings"
)

// NewestPatches has one release of each minor version that Soak can start, the oldest first. After
// a change, run make kafka-facts.
func NewestPatches() []string {
	return []string{
		"3.3.2", "3.4.1", "3.5.2", "3.6.2", "3.7.2", "3.8.1", "3.9.2",
		"4.0.2", "4.1.2", "4.2.2", "4.3.2", "4.4.0",
	}
}

// Minor is a checked version without its patch number.
func Minor(version string) string { return version[:strings.LastIndex(version, ".")] }

// Compare orders two versions. A missing patch number counts as 0.
func Compare(a, b string) int { return slices.Compare(numbersOf(a), numbersOf(b)) }

func numbersOf(version string) []int {
	numbers := make([]int, 3)
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &numbers[0], &numbers[1], &numbers[2]) // the patch may be missing
	return numbers
}

// lastPatches are the releases from which most people upgrade, by the minor release after them.
var lastPatches = map[string]string{
	"3.4": "3.3.2", "3.5": "3.4.1", "3.6": "3.5.2", "3.7": "3.6.2", "3.8": "3.7.2", "3.9": "3.8.1",
	"4.0": "3.9.2", "4.1": "4.0.1", "4.2": "4.1.2", "4.3": "4.2.1", "4.4": "4.3.1",
}

// Previous is a release of the minor version before a checked one; "" if Soak can start none.
func Previous(version string) string {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // it is checked
	if known := lastPatches[fmt.Sprintf("%d.%d", major, minor)]; known != "" {
		return known
	}
	if minor == 0 || Before(version, 3, 4) {
		return ""
	}
	return fmt.Sprintf("%d.%d.0", major, minor-1)
}
