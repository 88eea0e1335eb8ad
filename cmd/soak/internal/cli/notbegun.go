package cli

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/campaign/gate"
	"soak/internal/input/localfile"
	"soak/internal/input/secret"
	"soak/internal/input/shard"
	"soak/results/huntreport"
	"soak/servers/profiles"
)

// withdrawVerdict replaces the stored verdict of an earlier hunt or gate with the error that has
// ended this command. CI reads the verdict from a fixed path, and would take the old one for this
// command's. It does nothing unless the command has set e.markNotBegun.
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

// withdrawGateOnError arranges that, if the command ends with an error, gates/latest says so
// instead of showing the verdict of an earlier gate.
func (e *env) withdrawGateOnError() {
	e.markNotBegun = func(exit int, why string) error { return gate.MarkNotBegun(e.out, exit, why) }
}

// withdrawHuntOnError arranges that, if the command ends with an error, the hunt's folder says so
// instead of showing an earlier verdict. The flags tell which profile's folder that is.
func (e *env) withdrawHuntOnError(fs *pflag.FlagSet) {
	value := func(name string) string { return fs.Lookup(name).Value.String() }
	isBlank := func(name string) bool { return fs.Changed(name) && value(name) == "" }
	if slices.ContainsFunc([]string{"profile", "release", "config", "image"}, isBlank) {
		return // an empty value, as from an unset shell variable, leaves the folder unknown
	}
	profile := huntedProfile(value("profile"), value("release"), value("config"), value("image"))
	e.markNotBegun = func(_ int, why string) error { return markHuntNotBegun(folderOfProfile(e.out, profile), why) }
}

// withdrawMergedOnError arranges that a merge that ends with an error withdraws the earlier verdict
// which it would have replaced. The first shard tells which one that is. A campaign stores none.
func (e *env) withdrawMergedOnError(first shard.Stored) {
	e.markNotBegun = nil
	switch first.Kind {
	case shard.Gate, shard.Suite:
		e.withdrawGateOnError()
	case shard.Hunt:
		var details struct{ Folder string } // of the hunt, where the shard ran
		if first.ReadDetails(&details) != nil {
			return // the folder is unknown
		}
		dir := filepath.Join(e.out, filepath.Base(details.Folder))
		hasLocalHunt := localfile.IsRegular(filepath.Join(dir, campaign.JournalFile)) // a merge never overwrites one
		mergeMayWrite := shard.CheckTarget(dir) == nil && !hasLocalHunt
		if mergeMayWrite {
			e.markNotBegun = func(_ int, why string) error { return markHuntNotBegun(dir, why) }
		}
	}
}

// withdrawAnyMergedOnError is for a merge that has not read a shard yet. It may have been meant to
// replace the latest gate, or any hunt that a merge has made.
func (e *env) withdrawAnyMergedOnError() {
	e.markNotBegun = func(exit int, why string) (err error) {
		for _, h := range huntreport.List(e.out) {
			if shard.CheckTarget(h.Dir) == nil && !localfile.IsRegular(filepath.Join(h.Dir, campaign.JournalFile)) {
				err = errors.Join(err, markHuntNotBegun(h.Dir, why))
			}
		}
		return errors.Join(err, gate.MarkNotBegun(e.out, exit, why))
	}
}

// markHuntNotBegun withdraws the verdict in dir, if it has one and no hunt is under way there. dir
// is "" if the folder is unknown.
func markHuntNotBegun(dir, why string) error {
	if dir == "" || !localfile.IsRegular(filepath.Join(dir, huntreport.File)) || campaign.UnderWay(dir) {
		return nil
	}
	return huntreport.MarkNotBegun(dir, why)
}

// originFile says which --profile has led to a hunt's folder, for the day that it cannot be read.
const originFile = "origin.txt"

// originText is the content of originFile, which records the --profile for which the hunt's folder
// dir was made. It includes the folder's name, so that a copy under another name does not match.
func originText(profile, dir string) string {
	return "--profile " + filepath.Clean(profile) + " leads to " + filepath.Base(dir) + "\n"
}

// folderOfProfile returns the folder into which a hunt on this profile writes; "" if that is
// unknown. The folder has the name that is set inside the profile. If the profile cannot be read,
// it is the folder whose originFile names the profile, or else the one named like the profile's
// file.
func folderOfProfile(out, profile string) string {
	if read, err := profiles.Read(profile); err == nil {
		return huntFolder(out, read.Name)
	}
	for _, h := range huntreport.List(out) {
		stored, _ := os.ReadFile(filepath.Join(h.Dir, originFile)) // older hunts have none
		if string(stored) == originText(profile, h.Dir) {
			return h.Dir
		}
	}
	name := strings.TrimSuffix(filepath.Base(profile), filepath.Ext(profile))
	dir := huntFolder(out, name)
	isBuiltInName := slices.Contains(profiles.Names(), name)
	hasOtherOrigin := localfile.IsRegular(filepath.Join(dir, originFile))
	if isBuiltInName || hasOtherOrigin {
		return "" // that folder is another profile's
	}
	return dir
}
