package launch

import (
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
)

// RequestOf is what a run's description says of the cluster that Soak starts.
func RequestOf(s runspec.Spec) Request {
	return Request{
		Shape: scenario.Flags(s.Shape), Driver: s.Driver, Image: s.Image, Bugs: s.Bugs,
		Profile: s.Profile, Release: s.Release, Set: s.Set, Config: s.Config, To: s.To, Back: s.Back, Finalize: s.Finalize,
		Within: s.Within,
	}
}

// Spec describes a run of the request, so far without a scenario and a seed.
func (r Request) Spec() runspec.Spec {
	return runspec.Spec{
		Shape: runspec.Shape(r.Shape), Driver: r.Driver, Image: r.Image, Bugs: r.Bugs,
		Profile: r.Profile, Release: r.Release, Set: r.Set, Config: r.Config, To: r.To, Back: r.Back, Finalize: r.Finalize,
		Within: r.Within,
	}
}
