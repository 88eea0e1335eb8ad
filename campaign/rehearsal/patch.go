package rehearsal

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"soak/internal/input/localfile"
	"soak/servers/profiles"
	"soak/servers/upgrade"
	"soak/workloads/connect/properties"
)

// This file makes the patch. Soak and Kafka judge the corrected settings before it is offered.

// correction is what a patch does.
type correction struct {
	edits []upgrade.Edit
	// texts are those of all files after it; nil unless the user has only files of properties.
	texts         map[string][]byte
	diff, command string
	remaining     []upgrade.Finding
}

// correct chooses the correction, and returns what Kafka refuses of the settings as they are. all
// are the findings of each node, and open those that count.
func (j *Job) correct(ctx context.Context, all, open []upgrade.Finding) []upgrade.Finding {
	// An accepted finding, or one from before the change, is not corrected.
	tolerated := upgrade.Added(open, all)
	banned := map[string]bool{}
	for {
		j.correction = j.correctionOf(ctx, all, func(f upgrade.Finding) bool {
			isTolerated := len(upgrade.Added(tolerated, []upgrade.Finding{f})) == 0
			isBanned := banned[f.Remove] || slices.ContainsFunc(slices.Collect(maps.Keys(f.Set)), func(key string) bool { return banned[key] })
			return !isTolerated && !isBanned
		})
		refused, stillRefused := j.askKafka(ctx, j.cluster.After(j.correction.edits))
		j.correction.remaining = slices.Concat(upgrade.Added(tolerated, j.correction.remaining), stillRefused)
		added := upgrade.Added(refused, stillRefused)
		if len(added) == 0 || len(j.correction.edits) == 0 {
			return refused
		}
		for _, e := range suspects(j.correction.edits, added) {
			banned[e.Key] = true
		}
	}
}

// suspects are the edits that Kafka's refusals name, or else all.
func suspects(edits []upgrade.Edit, refusals []upgrade.Finding) []upgrade.Edit {
	named := slices.DeleteFunc(slices.Clone(edits), func(e upgrade.Edit) bool {
		return !slices.ContainsFunc(refusals, func(f upgrade.Finding) bool { return strings.Contains(f.Words(), e.Key) })
	})
	if len(named) == 0 {
		return edits
	}
	return named
}

func (j *Job) correctionOf(ctx context.Context, all []upgrade.Finding, wants func(upgrade.Finding) bool) (c correction) {
	files := j.patchableFiles()
	c.edits, c.remaining = upgrade.Corrector{
		Wants: wants,
		Judge: func(edits []upgrade.Edit) ([]upgrade.Finding, error) {
			edited := *j.files
			for _, e := range edits {
				edited.Edits = append(edited.Edits, profiles.Edit{Node: e.Node, Key: e.Key, Value: e.Value, Removes: e.Removes})
			}
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			return j.findingsOf(&edited)
		},
		CanRemove: func(node int, key string) bool {
			n := j.cluster.Nodes[node]
			if files == nil {
				return n.Masked[key] == "" && upgrade.NewFile(properties.Line(key, n.Settings[key])).CanRemove(key)
			}
			return !slices.ContainsFunc(n.Files, func(path string) bool { return !files[path].CanRemove(key) })
		},
	}.Correct(all)
	if len(c.edits) == 0 {
		return c
	}
	if files == nil {
		c.diff = j.sketch(c.edits)
		return c
	}
	j.patchFiles(&c, files)
	// Nodes may share a file, so only the patched texts show what each ends up with.
	patched := *j.files
	patched.Texts = c.texts
	remaining, err := j.findingsOf(&patched)
	if err != nil || len(upgrade.Added(all, remaining)) > 0 {
		return correction{remaining: all}
	}
	c.remaining = remaining
	return c
}

// patchableFiles is nil unless each node has all its settings from files of properties that the
// program patch can read.
func (j *Job) patchableFiles() map[string]upgrade.File {
	files := map[string]upgrade.File{}
	for _, n := range j.cluster.Nodes {
		if n.Files == nil {
			return nil
		}
		for _, path := range n.Files {
			text := string(j.files.Texts[path])
			if isUTF16 := strings.Contains(text, "\x00"); isUTF16 {
				return nil
			}
			files[path] = upgrade.NewFile(text)
		}
	}
	return files
}

// patchFiles gives each edit to the files of its node that have its setting.
func (j *Job) patchFiles(c *correction, files map[string]upgrade.File) {
	editsOf := map[string][]upgrade.Edit{}
	for _, e := range c.edits {
		n := j.cluster.Nodes[e.Node]
		having := func(key string) []string {
			return slices.DeleteFunc(slices.Clone(n.Files), func(path string) bool { return key == "" || !files[path].Has(key) })
		}
		paths := having(e.Key)
		if !e.Removes { // the last file counts
			paths = slices.Concat([]string{n.Name}, having(e.Replaces), paths)
			paths = paths[len(paths)-1:]
		}
		for _, path := range paths {
			editsOf[path] = append(editsOf[path], e)
		}
	}
	paths := slices.Sorted(maps.Keys(editsOf))
	names, command := patchTargets(paths)
	c.texts = maps.Clone(j.files.Texts)
	for _, path := range paths {
		diff, text := files[path].Diff(names[path], editsOf[path])
		c.diff, c.texts[path] = c.diff+diff, []byte(text)
	}
	if c.command = command; command != "" && strings.Contains(c.diff, "\r") {
		c.command += " --binary"
	}
}

// patchTargets names files for the program patch, which follows no link, and refuses a name outside
// its working folder. There is no command if one of them is a pipe.
func patchTargets(paths []string) (names map[string]string, command string) {
	here, err := realPath(".")
	asGiven, fromHere, fromRoot := map[string]string{}, map[string]string{}, map[string]string{}
	areFiles, areLocal := err == nil, true
	for _, path := range paths {
		target, err := realPath(path)
		asGiven[path], fromRoot[path] = path, strings.TrimPrefix(target, "/")
		fromHere[path], _ = filepath.Rel(here, target) // "" is not local
		areFiles = areFiles && err == nil && localfile.IsRegular(target)
		areLocal = areLocal && filepath.IsLocal(fromHere[path])
	}
	switch {
	case !areFiles:
		return asGiven, ""
	case areLocal:
		return fromHere, "patch -p0"
	}
	return fromRoot, "patch -p0 -d /"
}

// realPath follows links before it goes up by "..", as the kernel does.
func realPath(path string) (string, error) {
	if !filepath.IsAbs(path) {
		here, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = here + "/" + path
	}
	return filepath.EvalSymlinks(path)
}

// sketch shows the edits of another form as those of properties: once, or else for each node.
func (j *Job) sketch(edits []upgrade.Edit) string {
	var named, unnamed []string
	for i, n := range j.cluster.Nodes {
		own := slices.DeleteFunc(slices.Clone(edits), func(e upgrade.Edit) bool { return e.Node != i })
		edited := maps.Clone(n.Settings)
		maps.DeleteFunc(edited, func(key, _ string) bool {
			return n.Masked[key] != "" || !slices.ContainsFunc(own, func(e upgrade.Edit) bool { return e.Key == key })
		})
		file := upgrade.NewFile(propertiesText(edited))
		withName, _ := file.Diff(n.Name, own)
		withoutName, _ := file.Diff("settings", own)
		named, unnamed = append(named, withName), append(unnamed, withoutName)
	}
	if unnamed = slices.Compact(unnamed); len(unnamed) == 1 {
		return unnamed[0]
	}
	return strings.Join(named, "")
}

func propertiesText(settings map[string]string) string {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		text.WriteString(properties.Line(key, settings[key]))
	}
	return text.String()
}

// values are those that the correction gives to settings.
func (c correction) values() map[string]string {
	set := map[string]string{}
	for _, e := range c.edits {
		if !e.Removes {
			set[e.Key] = e.Value
		}
	}
	return set
}

// correctedConfig names the settings for a run. Files of properties are copied with the patch. Any
// other form gets a further file with the corrections, and keeps what the patch would remove.
func (j *Job) correctedConfig() (string, error) {
	list, err := j.configOf(j.files, j.correction.texts)
	if err != nil || j.correction.texts != nil || len(j.correction.values()) == 0 {
		return list, err
	}
	path := filepath.Join(j.tempDir, "corrections.properties")
	return list + "," + path, os.WriteFile(path, []byte(propertiesText(j.correction.values())), 0o600)
}

// configOf names files for a run, which reads them again. It gets private copies of those that have
// other texts, and of pipes.
func (j *Job) configOf(files *profiles.Files, texts map[string][]byte) (string, error) {
	paths := slices.Clone(files.Paths)
	for i, path := range paths {
		text, isGiven := texts[path]
		if !isGiven {
			text = files.Texts[path]
		}
		target, err := realPath(path)
		if err == nil && localfile.IsRegular(target) && slices.Equal(text, files.Texts[path]) {
			continue
		}
		j.copies++
		paths[i] = filepath.Join(j.tempDir, "corrected-"+strconv.Itoa(j.copies)+"-"+notInName.ReplaceAllString(filepath.Base(path), "-"))
		if err := os.WriteFile(paths[i], text, 0o600); err != nil {
			return "", err
		}
	}
	if slices.Equal(paths, files.Paths) {
		return files.List, nil
	}
	return strings.Join(paths, ","), nil
}
