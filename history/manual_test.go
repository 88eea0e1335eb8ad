package history

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"soak/internal/testkit/doctable"
)

// The manual leads from a kind to its Go type, whose doc comment has the fields.
func TestManualListsTheKinds(t *testing.T) {
	check := func(block string, types map[string]reflect.Type) {
		var entries []string
		for _, kind := range slices.Sorted(maps.Keys(types)) {
			entries = append(entries, fmt.Sprintf("`%s` (%s)", kind, types[kind].Name()))
		}
		doctable.Check(t, "docs/run-folder.md", block, strings.Join(entries, ", ")+"\n")
	}
	check("kinds of event", kinds)

	operations := map[string]reflect.Type{}
	for _, p := range payloads {
		operations[string(p.kind)] = reflect.TypeOf(p.empty()).Elem()
	}
	check("kinds of payload", operations)
}
