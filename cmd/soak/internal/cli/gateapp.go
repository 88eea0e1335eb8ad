package cli

import (
	"slices"
	"strings"
	"time"

	"soak/campaign/gate"
	"soak/workloads/app"
)

// appTakes is what a gate's time budget expects of an application's test.
const appTakes = 3 * time.Minute

// testsApp checks an entry with an application as its runs will. It starts nothing.
func (g *gateTask) testsApp(entry *gate.Entry) error {
	a := &entry.App
	beside := func(word string) string {
		if topic, file, has := strings.Cut(word, "="); has && slices.Contains(a.Inputs, topic) {
			return topic + "=" + g.besideFile(file)
		}
		return g.besideFile(word)
	}
	for _, files := range [][]string{a.Samples, a.Invalid} {
		for i := range files {
			files[i] = beside(files[i])
		}
	}
	for i, word := range a.Preload {
		if topic, file, has := strings.Cut(word, "="); has {
			a.Preload[i] = topic + "=" + g.besideFile(file)
		}
	}
	test, err := app.New(app.Config(entry.App))
	if err != nil {
		return err
	}
	entry.Expected = appTakes
	request := g.request(entry)
	for _, request.Driver = range entry.Drivers {
		setup, err := request.LoadApp(test)
		if err != nil {
			return err
		}
		setup.Getenv, setup.Logf = g.getenv, g.sayOfSetup
		if err := setup.Place(g.stop.ctx); err != nil {
			return err
		}
		if err := g.identify(entry, setup.Scenario, setup); err != nil {
			return err
		}
	}
	return nil
}
