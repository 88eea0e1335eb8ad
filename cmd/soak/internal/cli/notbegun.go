package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/chaos/profiles"
	"soak/internal/secret"
	"soak/results/gate"
	"soak/results/huntreport"
)

// withdrawVerdicts follows a command that has ended with an error. CI reads the verdict of a hunt
// or gate from a fixed path, where it would otherwise find that of the one before.
func (e *env) withdrawVerdicts(command string, called time.Time, cause error) {
	asked := readLeniently(e.words)
	if asked.dryRun {
		return
	}
	exit, why, _ := explain(cause)
	why = secret.Find(e.words, os.Environ()).HideInMessage(why)
	var err error
	if command == "soak gate" || command == "soak merge" {
		err = gate.MarkNotBegun(asked.out, called, exit, why)
	}
	for _, dir := range asked.huntFolders(command) {
		last, unread := huntreport.Read(dir)
		hasBegun := unread == nil && last.Started.After(called)
		if !hasBegun && !campaign.UnderWay(dir) {
			err = errors.Join(err, huntreport.MarkNotBegun(dir, why))
		}
	}
	if err != nil {
		e.note("an earlier verdict may still stand under %s: %v", asked.out, err)
	}
}

// destination has the flags that say where a command would have written its verdict.
type destination struct {
	out, profile, release, config, image string
	dryRun                               bool
}

// readLeniently finds those flags even in a command line whose other flags are wrong.
func readLeniently(words []string) (d destination) {
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.SetOutput(io.Discard)
	fs.ParseErrorsAllowlist.UnknownFlags = true
	fs.StringVar(&d.out, "out", defaultOut, "")
	fs.StringVar(&d.profile, "profile", "", "")
	fs.StringVar(&d.release, "release", "", "")
	fs.StringVar(&d.config, "config", "", "")
	fs.StringVar(&d.image, "image", "", "")
	fs.BoolVar(&d.dryRun, "dry-run", false, "")
	_ = fs.Parse(words) // the command has reported what is wrong
	return d
}

// huntFolders are the existing folders that the command may have meant. A hunt whose profile
// cannot be read may have meant any. A merge writes only into folders without a journal.
func (d destination) huntFolders(command string) (dirs []string) {
	entries, _ := os.ReadDir(filepath.Clean(d.out)) // a missing folder has no hunt
	for _, entry := range entries {
		dir := filepath.Join(d.out, entry.Name())
		if !strings.HasPrefix(entry.Name(), huntPrefix) || !isFile(filepath.Join(dir, huntreport.File)) {
			continue
		}
		isMerged := !isFile(filepath.Join(dir, campaign.JournalFile))
		if (command == "soak merge" && isMerged) || (command == "soak hunt" && d.mayHuntIn(dir)) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func (d destination) mayHuntIn(dir string) bool {
	profile, err := profiles.Read(huntedProfile(d.profile, d.release, d.config, d.image), nil)
	return err != nil || dir == huntFolder(d.out, profile.Name)
}
