package scenario

import (
	"maps"
	"reflect"
	"slices"

	"soak/workloads/workload"
)

// Equal reports whether both hold the same settings.
func (m *MoreWorkloads) Equal(other *MoreWorkloads) bool { return reflect.DeepEqual(m, other) }

// Optional lists the workloads that a run leaves out if its server lacks what they need.
func (w Workloads) Optional() []workload.Configured {
	return slices.DeleteFunc(w.Active(), func(c workload.Configured) bool { return !w.isOptional(c.Name) })
}

func (w Workloads) isOptional(name string) bool { return w.More != nil && w.More.byName[name].optional }

// Required is the load without its optional workloads. Faults and minimums can count only on that.
func (w Workloads) Required() Workloads {
	for _, c := range w.Optional() {
		w = w.Without(c.Name)
	}
	return w
}

// With returns the load with other settings for a workload that has no field in Workloads.
func (w Workloads) With(name string, s workload.Settings) Workloads {
	byName := map[string]entry{}
	if w.More != nil {
		maps.Copy(byName, w.More.byName)
	}
	byName[name] = entry{s, byName[name].optional}
	w.More = &MoreWorkloads{byName}
	return w
}

// Without returns the load without such a workload.
func (w Workloads) Without(name string) Workloads {
	if w.More == nil {
		return w
	}
	byName := maps.Clone(w.More.byName)
	delete(byName, name)
	if w.More = nil; len(byName) > 0 {
		w.More = &MoreWorkloads{byName}
	}
	return w
}

// lacking advises on a load that cannot count on a workload.
func (w Workloads) lacking(name string) string {
	if w.isOptional(name) {
		return "remove optional from the workload " + name
	}
	return "add " + name + ": {} to the workloads"
}
