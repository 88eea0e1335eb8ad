package gate

import (
	"cmp"
	"math"
	"slices"

	"soak/internal/input/runspec"
	"soak/internal/input/yamlfile"
)

// readApp reads the application to test.
func readApp(o *yamlfile.Object, a *runspec.App) {
	text := func(text string) (string, error) { return text, nil }
	yamlfile.Values(o, "command", &a.Command, text)
	yamlfile.Values(o, "input", &a.Inputs, text)
	yamlfile.Values(o, "output", &a.Outputs, text)
	yamlfile.Values(o, "topic", &a.Topics, text)
	yamlfile.Values(o, "faults", &a.Faults, text)
	yamlfile.Values(o, "sample", &a.Samples, text)
	yamlfile.Values(o, "invalid", &a.Invalid, text)
	o.Texts("header", &a.Headers)
	o.Texts("dependency", &a.Dependencies)
	o.Text("dead_letters", &a.DeadLetters, "")
	yamlfile.Number(o, "keys", &a.Keys, 0, 1, math.MaxInt)
	yamlfile.Number(o, "instances", &a.Instances, 0, 1, math.MaxInt)
	o.Flag("join", &a.Join)
	o.Flag("ordered", &a.Ordered)
	length(o, "outage", &a.Outage)
	o.Text("key", &a.Key, "")
	o.Text("read", &a.Read, "")
	o.Text("write", &a.Write, "")
	o.Text("kill", &a.Kill, "")
	o.Text("expect", (*string)(&a.Expect), "")
	o.Texts("error", &a.Errors)
	yamlfile.Number(o, "partitions", &a.Partitions, 0, 1, math.MaxInt)
	yamlfile.Number(o, "port", &a.Port, 0, 1, math.MaxUint16)
	length(o, "patience", &a.Patience)
	o.Text("count", &a.Count, "")
	yamlfile.Values(o, "preload", &a.Preload, text)
	yamlfile.Number(o, "time_scale", &a.TimeScale, 0, 1, math.MaxInt)
	o.Texts("break", &a.Break)
	o.Texts("heal", &a.Heal)
	length(o, "error_for", &a.ErrorFor)
	o.Flag("liveness_probe", &a.LivenessProbe)
}

// ofOwnLoad are the fields that say something of Soak's own clients and faults.
var ofOwnLoad = []string{"bugs", "intervals", "duration", "round", "minimums", "thresholds", "client", "client_protocol", "to", "back", "finalize"}

// tests makes an entry one for an application. The file's thresholds are for Soak's own load, and
// its drivers may be the simulator's.
func (e *Entry) tests(o *yamlfile.Object) {
	e.Scenario, e.Thresholds, e.Shape.Client, e.Shape.ClientProtocol = cmp.Or(e.Scenario, "app"), nil, "", ""
	if !o.Has("drivers") {
		if e.Drivers = slices.DeleteFunc(slices.Clone(e.Drivers), func(d string) bool { return d == "sim" }); len(e.Drivers) == 0 {
			e.Drivers = []string{"process"}
		}
	}
	for _, name := range ofOwnLoad {
		if o.Has(name) {
			o.Fail(name, "leave it out, or make two entries", "%s is for Soak's own load, and this entry tests an application", name)
		}
	}
	switch {
	case !e.App.Given():
		o.Fail("app", "command: [python, billing.py]", "app: the command is missing")
	case e.Cluster.Given():
		o.Fail("app", "leave out one of them", "app: Soak starts the cluster of an application, and this one is attached")
	}
}
