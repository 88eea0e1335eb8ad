package clientprotocol

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kversion"
)

// Releases lists those that clients can be limited to, as "3.9", the newest first.
func Releases() []string {
	var list []string
	for _, known := range kversion.VersionStrings() {
		if major, minor := numbers(known); !older(known, oldest) {
			list = append(list, fmt.Sprintf("%d.%d", major, minor))
		}
	}
	slices.SortFunc(list, func(a, b string) int {
		aMajor, aMinor := numbers(a)
		bMajor, bMinor := numbers(b)
		return slices.Compare([]int{bMajor, bMinor}, []int{aMajor, aMinor})
	})
	return slices.Compact(list)
}
