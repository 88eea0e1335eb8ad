package gate

import (
	"cmp"
	"math"
	"slices"
	"time"

	"soak/history"
	"soak/internal/input/runspec"
	"soak/internal/input/yamlfile"
)

// App is an application to test, as the flags of `soak app` say it. The zero value is none.
type App struct {
	Command                 []string
	Inputs, Outputs, Topics []string
	Sample, Key             string
	Read, Write, Kill       string
	Expect                  string
	Faults                  []string
	Errors                  map[string]string
	Partitions, Port        int
	Patience                time.Duration

	Samples, Invalid      []string // Samples are those after the first
	Headers, Dependencies map[string]string
	DeadLetters           string
	Keys, Instances       int
	Join, Ordered         bool
	Outage                time.Duration

	Count         string
	Preload       []string
	TimeScale     int
	Break, Heal   map[string]string
	ErrorFor      time.Duration
	LivenessProbe bool
}

// Given reports whether there is such an application.
func (a *App) Given() bool { return len(a.Command) > 0 }

func (a *App) read(o *yamlfile.Object) {
	text := func(text string) (string, error) { return text, nil }
	yamlfile.Values(o, "command", &a.Command, text)
	yamlfile.Values(o, "input", &a.Inputs, text)
	yamlfile.Values(o, "output", &a.Outputs, text)
	yamlfile.Values(o, "topic", &a.Topics, text)
	yamlfile.Values(o, "faults", &a.Faults, text)
	samples := a.samples()
	if yamlfile.Values(o, "sample", &samples, text); len(samples) > 0 {
		a.Sample, a.Samples = samples[0], slices.Concat(samples[1:])
	}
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
	o.Text("expect", &a.Expect, "")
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

func (a *App) samples() []string {
	if a.Sample == "" {
		return a.Samples
	}
	return slices.Concat([]string{a.Sample}, a.Samples)
}

func (a *App) spec() runspec.App {
	return runspec.App{
		Command: a.Command, Expect: history.Promise(a.Expect), Inputs: a.Inputs, Key: a.Key, Write: a.Write, Outputs: a.Outputs, Read: a.Read,
		Topics: a.Topics, Partitions: a.Partitions, Port: a.Port, Faults: a.Faults, Errors: a.Errors, Kill: a.Kill, Patience: a.Patience,
		Samples: a.samples(), Invalid: a.Invalid, Headers: a.Headers, Keys: a.Keys, Join: a.Join, DeadLetters: a.DeadLetters, Ordered: a.Ordered,
		Dependencies: a.Dependencies, Outage: a.Outage, Instances: a.Instances,
		Count: a.Count, Preload: a.Preload, TimeScale: a.TimeScale, Break: a.Break, Heal: a.Heal, ErrorFor: a.ErrorFor, LivenessProbe: a.LivenessProbe,
	}
}

// Words are the flags of `soak app`, and behind them the command.
func (a *App) Words() []string { return runspec.Spec{App: a.spec()}.Words()[1:] }

// ofOwnLoad are the fields that say something of Soak's own clients and faults.
var ofOwnLoad = []string{"bugs", "intervals", "duration", "round", "minimums", "thresholds", "client", "client_protocol", "to", "back", "finalize"}

// tests makes an entry one for an application. The file's thresholds are for Soak's own load, and
// its drivers may be the simulator's.
func (e *Entry) tests(o *yamlfile.Object) {
	e.Scenario, e.Thresholds, e.Client, e.ClientProtocol = cmp.Or(e.Scenario, "app"), nil, "", ""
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
	case e.Running.Given():
		o.Fail("app", "leave out one of them", "app: Soak starts the cluster of an application, and this one is attached")
	}
}
