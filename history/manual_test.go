package history

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"soak/internal/doctable"
)

func TestManualListsTheFields(t *testing.T) {
	check := func(block string, table *fieldTable) {
		doctable.Check(t, "docs/run-folder.md", "fields of "+block, table.String())
	}
	check("run.json", fieldsOf[Run]())
	check("faults", fieldsOf[Fault]())
	check("metrics", fieldsOf[Metric]())

	operations := fieldsOf[Operation]()
	for _, p := range payloads {
		operations.add("payload."+string(p.kind), reflect.TypeOf(p.empty()).Elem())
	}
	check("operations", operations)

	events := newFieldTable()
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		events.add(kind, kinds[kind])
	}
	check("events", events)
}

// fieldTable has a row for each type of object, at the first place where it occurs.
type fieldTable struct {
	*doctable.Table
	listed map[reflect.Type]bool
}

func newFieldTable() *fieldTable {
	return &fieldTable{doctable.New("object", "Go type", "fields"), map[reflect.Type]bool{}}
}

func fieldsOf[T any]() *fieldTable {
	table := newFieldTable()
	table.add("", reflect.TypeFor[T]())
	return table
}

// add lists a type, and then the objects within it.
func (ft *fieldTable) add(path string, of reflect.Type) {
	ft.listed[of] = true
	var names []string
	var types []reflect.Type
	for _, field := range reflect.VisibleFields(of) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && name != "-" {
			names, types = append(names, name), append(types, elementOf(field.Type))
		}
	}
	if len(names) == 0 { // it has an encoding of its own
		return
	}
	ft.Row(cmp.Or(doctable.Code(path), "top level"), doctable.Code(of.Name()), doctable.Code(names...))
	for i, inner := range types {
		if inner.Kind() == reflect.Struct && !ft.listed[inner] {
			ft.add(strings.TrimPrefix(path+"."+names[i], "."), inner)
		}
	}
}

func elementOf(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	return t
}
