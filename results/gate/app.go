package gate

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"soak/internal/yamlfile"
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
}

func (a *App) samples() []string {
	if a.Sample == "" {
		return a.Samples
	}
	return slices.Concat([]string{a.Sample}, a.Samples)
}

// Words are the flags of `soak app`, and behind them the command.
func (a *App) Words() (words []string) {
	add := func(flag, value string) {
		if value != "" && value != "0" && value != "0s" {
			words = append(words, "--"+flag+"="+value)
		}
	}
	for _, f := range [][2]string{
		{"input", strings.Join(a.Inputs, ",")}, {"output", strings.Join(a.Outputs, ",")}, {"topic", strings.Join(a.Topics, ",")},
		{"sample", a.Sample}, {"read", a.Read}, {"write", a.Write}, {"kill", a.Kill}, {"expect", a.Expect},
		{"faults", strings.Join(a.Faults, ",")}, {"partitions", fmt.Sprint(a.Partitions)}, {"port", fmt.Sprint(a.Port)}, {"patience", a.Patience.String()},
		{"dead-letters", a.DeadLetters}, {"keys", fmt.Sprint(a.Keys)}, {"instances", fmt.Sprint(a.Instances)}, {"outage", a.Outage.String()},
	} {
		add(f[0], f[1])
	}
	if a.Key != "" { // which may be 0
		words = append(words, "--key="+a.Key)
	}
	for _, file := range a.Samples {
		add("sample", file)
	}
	for _, file := range a.Invalid {
		add("invalid", file)
	}
	pairs := func(flag string, values map[string]string) {
		for _, name := range slices.Sorted(maps.Keys(values)) {
			add(flag, name+"="+values[name])
		}
	}
	pairs("error", a.Errors)
	pairs("header", a.Headers)
	pairs("dependency", a.Dependencies)
	if a.Join {
		words = append(words, "--join")
	}
	if a.Ordered {
		words = append(words, "--ordered")
	}
	return slices.Concat(words, []string{"--"}, a.Command)
}

// ofOwnLoad are the fields that say something of Soak's own clients and faults.
var ofOwnLoad = []string{"bugs", "intervals", "duration", "minimums", "thresholds", "client", "client_protocol"}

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
