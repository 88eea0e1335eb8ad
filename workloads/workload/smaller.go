package workload

import "reflect"

// Shrinking is implemented by Settings that a search for the smallest failing run can make smaller.
type Shrinking interface {
	// Smaller returns copies with less of one thing each, the greatest relief first. A scenario may
	// refuse some of them.
	Smaller() []Settings
}

// Changed returns a copy of the settings for each change that makes a difference.
func Changed[T any, P interface {
	*T
	Settings
}](s P, changes ...func(P)) []Settings {
	var out []Settings
	for _, change := range changes {
		c := P(new(*s))
		if change(c); !reflect.DeepEqual(c, s) {
			out = append(out, c)
		}
	}
	return out
}
