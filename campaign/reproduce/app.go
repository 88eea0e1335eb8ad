package reproduce

import (
	"maps"
	"slices"
	"strings"

	"soak/internal/secret"
	"soak/internal/shell"
	"soak/results/again"
)

// notOfApp are the flags of soak app that say which server to start, and what to print.
var (
	notOfApp     = []string{"profile", "set", "config", "release", "image", "driver", "seed", "out", "label"}
	withoutValue = []string{"json", "quiet", "verbose"}
	// switches are those of the test that need no value.
	switches = []string{"join", "ordered"}
)

// replaceable are those that soak reproduce has too: they name commands, files and servers.
var replaceable = []string{"read", "write", "kill", "sample", "invalid", "dependency"}

// chooseApp takes an application's test from the run's command line.
func (c *Case) chooseApp(ch Changes) error {
	if c.run.App == nil {
		if len(ch.Command)+len(ch.AppFlags) > 0 {
			return problem("leave out the command, --read, --write, --kill and --sample", "%s tested no application", c.folder.Path())
		}
		return nil
	}
	end := slices.Index(c.run.Command, "--")
	if end < 1 || !slices.Contains(c.run.Command[1:end], "app") {
		return problem("run that test again", "a Go test made %s, and only the test knows how to start its application", c.folder.Path())
	}
	c.altered = true // no checksum covers an application
	uses := map[string]int{}
	for _, flag := range appFlags(c.run.Command[1:end]) {
		name, value := flag[0], flag[1]
		stored := c.file(again.FileOf(name, uses[name]))
		uses[name]++
		switch _, given := ch.AppFlags[name]; {
		case given:
			continue
		case strings.Contains(value, secret.Mask) && !slices.Contains(replaceable, name):
			return problem("run soak app again, with the secret instead of "+secret.Mask, "the run had a secret in %s, and did not keep it", shell.Command("--"+name, value))
		case strings.Contains(value, secret.Mask):
			return problem("--"+name+" VALUE", "the run had a secret in --%s, and did not keep it: %s", name, shell.Command(value))
		case (name == "sample" || name == "invalid") && exists(stored):
			if topic, _, has := strings.Cut(value, "="); has && slices.Contains(c.run.App.Inputs, topic) {
				stored = topic + "=" + stored
			}
			value = stored
		case slices.Contains(replaceable, name):
			c.foreign = append(c.foreign, shell.Command("--"+name, value))
		}
		c.app = append(c.app, "--"+name+"="+value)
	}
	for _, name := range slices.Sorted(maps.Keys(ch.AppFlags)) {
		for _, value := range ch.AppFlags[name] {
			c.app = append(c.app, "--"+name+"="+value)
		}
	}
	command := ch.Command
	if len(command) == 0 {
		if command = c.run.Command[end+1:]; strings.Contains(strings.Join(command, " "), secret.Mask) {
			return problem("give it last, behind --", "the application's command had a secret, and the run did not keep it: %s", shell.Command(command...))
		}
		c.foreign = append(c.foreign, "application: "+shell.Command(command...))
	}
	c.app = slices.Concat(c.app, []string{"--"}, command)
	return nil
}

// appFlags are names and values, in their order.
func appFlags(words []string) (flags [][2]string) {
	for i := 0; i < len(words); i++ {
		long, is := strings.CutPrefix(words[i], "--")
		name, value, inOne := strings.Cut(long, "=")
		if !is || slices.Contains(withoutValue, name) {
			continue
		}
		if !inOne && slices.Contains(switches, name) {
			value = "true"
		} else if !inOne && i+1 < len(words) {
			i++
			value = words[i]
		}
		if !slices.Contains(notOfApp, name) {
			flags = append(flags, [2]string{name, value})
		}
	}
	return flags
}
