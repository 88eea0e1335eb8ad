package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/chaos/profiles"
	"soak/internal/secret"
	"soak/internal/shard"
	"soak/results/gate"
	"soak/results/huntreport"
)

// withdrawVerdict follows a command that has ended with an error. CI reads the verdict of a hunt
// or gate from a fixed path, where it would otherwise find that of the one before.
func (e *env) withdrawVerdict(cause error) {
	if e.markNotBegun == nil {
		return
	}
	exit, why, _ := explain(cause)
	why = secret.Find(e.words, os.Environ()).HideInMessage(why)
	if err := e.markNotBegun(exit, why); err != nil {
		e.note("an earlier verdict may still stand under %s: %v", e.out, err)
	}
}

// expectGate notes that the command is to replace gates/latest.
func (e *env) expectGate() {
	e.markNotBegun = func(exit int, why string) error { return gate.MarkNotBegun(e.out, exit, why) }
}

// expectHunt notes that the command is to replace the verdict in its profile's folder.
func (e *env) expectHunt(fs *pflag.FlagSet) {
	value := func(name string) string { return fs.Lookup(name).Value.String() }
	isBlank := func(name string) bool { return fs.Changed(name) && value(name) == "" }
	if slices.ContainsFunc([]string{"profile", "release", "config", "image"}, isBlank) {
		return // a variable that is not set names no profile
	}
	profile := huntedProfile(value("profile"), value("release"), value("config"), value("image"))
	e.markNotBegun = func(_ int, why string) error { return markHunt(folderOfProfile(e.out, profile), why) }
}

// expectMerge notes which verdict the merge of a shard is to replace. A campaign has none, and a
// merge never writes into the folder of a hunt that has run here.
func (e *env) expectMerge(first shard.Stored) {
	if first.Kind == shard.Gate {
		e.expectGate()
	}
	var details struct{ Folder string }
	if first.Kind != shard.Hunt || first.ReadDetails(&details) != nil {
		return
	}
	dir := filepath.Join(e.out, filepath.Base(details.Folder))
	if shard.CheckTarget(dir) == nil && !isFile(filepath.Join(dir, campaign.JournalFile)) {
		e.markNotBegun = func(_ int, why string) error { return markHunt(dir, why) }
	}
}

// markHunt withdraws the verdict in a folder, if it has one and no hunt is under way there.
func markHunt(dir, why string) error {
	if dir == "" || !isFile(filepath.Join(dir, huntreport.File)) || campaign.UnderWay(dir) {
		return nil
	}
	return huntreport.MarkNotBegun(dir, why)
}

// originFile says which --profile has led to a hunt's folder, for the day that it cannot be read.
const originFile = "origin.txt"

// origin includes the folder's name, so that it does not fit a copy under another name.
func origin(profile, dir string) string {
	return "--profile " + filepath.Clean(profile) + " leads to " + filepath.Base(dir) + "\n"
}

// folderOfProfile is where a hunt on this profile writes, or "" if that is unknown. A file that
// cannot be read means the folder that it has last led to, or else the one that has its name.
func folderOfProfile(out, profile string) string {
	if read, err := profiles.Read(profile, nil); err == nil {
		return huntFolder(out, read.Name)
	}
	for _, h := range huntreport.List(out) {
		stored, _ := os.ReadFile(filepath.Join(h.Dir, originFile)) // older hunts have none
		if string(stored) == origin(profile, h.Dir) {
			return h.Dir
		}
	}
	name := strings.TrimSuffix(filepath.Base(profile), filepath.Ext(profile))
	dir := huntFolder(out, name)
	if slices.Contains(profiles.Names(), name) || isFile(filepath.Join(dir, originFile)) {
		return "" // that folder is another profile's
	}
	return dir
}
