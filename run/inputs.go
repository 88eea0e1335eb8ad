package run

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/consent"
	"soak/internal/input/secret"
	"soak/results/again"
)

// storeInputs copies the user's files into the run's folder, so that the run can be repeated when
// they have changed, and on another machine.
func (r *Run) storeInputs() error {
	files := map[string][]byte{again.Settings: r.o.Laid}
	if r.loadFrom != nil {
		files[again.Scenario] = r.loadFrom.YAML()
	}
	if p := r.o.Server; p != nil && p.Source != "" {
		files[again.Profile] = []byte(secret.HideInYAML(p.Source))
	}
	if s := r.o.Second; s != nil && s.Server.Source != "" {
		files[again.Against] = []byte(secret.HideInYAML(s.Server.Source))
	}
	if a := r.o.App; a != nil {
		valid, invalid := a.Samples()
		for flag, contents := range map[string][][]byte{again.Sample: valid, "invalid": invalid, "preload": a.Preloads()} {
			for use, content := range contents {
				files[again.FileOf(flag, use)] = content
			}
		}
	}
	for name, data := range files {
		if data == nil {
			continue
		}
		if err := history.WriteFileAtomic(filepath.Join(r.Folder.Path(), name), data); err != nil {
			return err
		}
	}
	_ = consent.Remember(consent.RunKey(r.Folder.Path(), r.Desc)) // otherwise a repetition asks
	return nil
}

// storeSchedule writes the executed schedule, which remembers its server.
func (r *Run) storeSchedule(executed *scenario.Scenario) error {
	if r.o.Server != nil {
		executed.Server, executed.OwnSettings = r.o.Server.Name, r.o.Laid != nil
	}
	return r.Folder.WriteSchedule(executed.YAML())
}

// makePortable hides the secrets among a profile's variables, and notes which paths belong to the
// working folder.
func makePortable(d *history.Run, secrets *secret.Set, named []string) {
	s := d.Server
	s.Set, s.To, s.Relative, d.Command = maps.Clone(s.Set), maps.Clone(s.To), nil, slices.Clone(d.Command)
	here, _ := os.Getwd() // without it, no path is below it
	for _, values := range []map[string]string{s.Set, s.To} {
		for name, value := range values {
			if slices.Contains(named, name) || secret.Is(name, value) || secrets.HideRare(value) != value {
				values[name] = secret.Mask
				for i, word := range d.Command {
					d.Command[i] = strings.ReplaceAll(word, name+"="+value, name+"="+secret.Mask)
				}
			} else if path, err := filepath.Rel(here, value); err == nil && filepath.IsLocal(path) && d.Driver != "docker" {
				if s.Relative == nil {
					s.Relative = map[string]string{}
				}
				s.Relative[value] = "./" + path
			}
		}
	}
	for i, word := range d.Command { // what a flag has in quotes, or a later one has replaced
		if i > 0 && strings.Contains(word, "=") && setsVariable(word, d.Command[i-1]) {
			d.Command[i] = secrets.HideRare(word)
			if !strings.Contains(word, secret.Mask) {
				d.Command[i] = secret.HideAll(d.Command[i : i+1])[0]
			}
		}
	}
}

func setsVariable(word, before string) bool {
	flag, _, _ := strings.Cut(word, "=")
	return flag == "--set" || flag == "--to" || before == "--set" || before == "--to"
}
