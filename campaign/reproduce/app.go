package reproduce

import (
	"maps"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/input/localfile"
	"soak/internal/input/runspec"
	"soak/internal/input/secret"
	"soak/internal/text/shell"
	"soak/results/again"
)

// replaceable are the flags that soak reproduce has too: they name commands, files and servers.
var replaceable = []string{"read", "write", "kill", "sample", "invalid", "dependency", "preload", "break", "heal"}

// appOf is the test that a run has made of an application, if a command has asked for one.
func appOf(r *history.Run) runspec.App {
	if asked, known := runspec.Parse(r.Command); known && r.App != nil {
		return asked.App
	}
	return runspec.App{}
}

// chooseApp lays the user's changes over the run's test of an application.
func (c *Case) chooseApp(ch Changes) error {
	if c.run.App == nil {
		if len(ch.Command)+len(ch.AppFlags) > 0 {
			return problem("leave out the command, --read, --write, --kill and --sample", "%s tested no application", c.folder.Path())
		}
		return nil
	}
	test := appOf(c.run)
	if !test.Given() {
		return problem("run that test again", "a Go test made %s, and only the test knows how to start its application", c.folder.Path())
	}
	c.altered = true // no checksum covers an application
	stored := runspec.Spec{App: test}.ByFlag()
	if c.takeCopies(again.Sample, test.Samples) {
		delete(stored, "sample")
	}
	if c.takeCopies("invalid", test.Invalid) {
		delete(stored, "invalid")
	}
	if c.takeCopies("preload", test.Preload) {
		delete(stored, "preload")
	}
	c.spec.App = test
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		value := stored[name]
		switch _, given := ch.AppFlags[name]; {
		case given:
		case strings.Contains(value, secret.Mask) && !slices.Contains(replaceable, name):
			return problem("run soak app again, with the secret instead of "+secret.Mask, "the run had a secret in %s, and did not keep it", shell.Command("--"+name, value))
		case strings.Contains(value, secret.Mask):
			return problem("--"+name+" VALUE", "the run had a secret in --%s, and did not keep it: %s", name, shell.Command(value))
		case slices.Contains(replaceable, name):
			c.foreign = append(c.foreign, shell.Command("--"+name, value))
		}
	}
	for name, values := range ch.AppFlags {
		if err := c.spec.Replace(name, values); err != nil {
			return problem("soak help app shows the flags", "--%s: %v", name, err)
		}
	}
	switch {
	case len(ch.Command) > 0:
		c.spec.App.Command = ch.Command
	case strings.Contains(strings.Join(test.Command, " "), secret.Mask):
		return problem("give it last, behind --", "the application's command had a secret, and the run did not keep it: %s", shell.Command(test.Command...))
	default:
		c.foreign = append(c.foreign, "application: "+shell.Command(test.Command...))
	}
	return nil
}

// takeCopies replaces the files of a flag by the run's copies, and reports whether it has them all.
func (c *Case) takeCopies(flag string, files []string) (all bool) {
	all = true
	for use, value := range files {
		stored := c.file(again.FileOf(flag, use))
		if !localfile.Exists(stored) {
			all = false
			continue
		}
		if topic, _, has := strings.Cut(value, "="); has && (flag == "preload" || slices.Contains(c.run.App.Inputs, topic)) {
			stored = topic + "=" + stored
		}
		files[use] = stored
	}
	return all
}
