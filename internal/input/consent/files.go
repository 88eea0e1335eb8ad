package consent

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/input/secret"
	"soak/internal/input/userfile"
)

// ForFile requires consent for a file with commands, if it lies among results. Any other file that
// the user names is the user's choice. kind is what messages call it, such as "profile".
func ForFile(ctx context.Context, kind, path string) error {
	if !AmongResults(path) || isOwnCopy(path) {
		return nil
	}
	return requireFile(ctx, kind, path, Request{})
}

// ForText is ForFile for a file that the caller has read. The consent is for that text, even if
// the file has changed or gone since.
func ForText(ctx context.Context, kind, path, text string) error {
	if !AmongResults(path) || isOwnCopy(path) {
		return nil
	}
	return requireText(ctx, kind, path, text, Request{})
}

// ForSecondServer is ForFile for the profile that a scenario names. A scenario looks harmless, so
// if it lies among results, the profile needs consent wherever it lies. Users also copy findings
// out of such folders, so a person at a terminal is asked about any finding. scenario is "" if it
// is no file.
func ForSecondServer(ctx context.Context, profile, scenario string, isFinding bool) error {
	const kind = "second server's profile"
	received := scenario != "" && AmongResults(scenario)
	switch {
	case isOwnCopy(profile), scenario != "" && searchedAgainst(filepath.Dir(scenario), profile):
		return nil
	case received || AmongResults(profile):
		return requireFile(ctx, kind, profile, Request{})
	case isFinding:
		return requireFile(ctx, kind, profile, Request{OnlyAtTerminal: true})
	}
	_ = RememberFile(profile) // otherwise the findings of this search ask
	return nil
}

// RememberFile is Remember for the present content of a file.
func RememberFile(path string) error {
	text, err := readText(path)
	if err != nil {
		return err
	}
	return Remember(Key("file", text))
}

// requireFile completes a request with the text of a file, and requires consent for it.
func requireFile(ctx context.Context, kind, path string, r Request) error {
	text, err := readText(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the file's reader has the better hint
	}
	if err != nil {
		return err
	}
	return requireText(ctx, kind, path, text, r)
}

func requireText(ctx context.Context, kind, path, text string, r Request) error {
	r.Source = "the " + kind + " " + path
	r.Lines = []string{strings.TrimSpace(text)}
	r.Key = Key("file", text)
	return Require(ctx, r)
}

// readText decodes a file as the YAML reader does, so that the user sees what would start.
func readText(path string) (string, error) {
	raw, err := runfiles.Read(path)
	if err != nil {
		return "", err
	}
	text, err := userfile.Text(raw)
	if err != nil {
		return string(raw), nil // its reader refuses it
	}
	return text, nil
}

// AmongResults reports whether a file lies in the folder of a run or a gate. Such folders travel in
// archives, and one that was unpacked by hand has no mark. A link counts at both of its ends.
func AmongResults(path string) bool {
	dir, _ := filepath.Split(path) // filepath.Dir would drop "link/.."
	if inResults(dir + ".") {
		return true
	}
	target, err := filepath.EvalSymlinks(path)
	return err == nil && inResults(filepath.Dir(target))
}

func inResults(dir string) bool {
	if runfiles.Imported(dir) {
		return true
	}
	for {
		if describesResults(dir+"/"+history.RunFile) || describesResults(dir+"/gate.json") {
			return true
		}
		here, hereErr := os.Stat(dir)
		dir += "/.."
		parent, parentErr := os.Stat(dir)
		if errors.Join(hereErr, parentErr) != nil || os.SameFile(here, parent) {
			return false
		}
	}
}

// describesResults tells Soak's files from a user's files of the same name.
func describesResults(path string) bool {
	text, err := runfiles.Read(path)
	var head struct{ Format int }
	return err == nil && json.Unmarshal(text, &head) == nil && head.Format > 0
}

// isOwnCopy reports whether a file is a profile that one of the user's runs has stored. Other files
// in that folder do not count: a stranger can add them to a copy of the run, and send it back.
func isOwnCopy(path string) bool {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}
	name := filepath.Base(target)
	isProfile := name == profileFile || name == againstFile
	return isProfile && isOwnRun(filepath.Dir(target))
}

// searchedAgainst reports whether the user's run in dir had this profile as its second server.
func searchedAgainst(dir, profile string) bool {
	stored, storedErr := runfiles.Read(filepath.Join(dir, againstFile))
	text, err := readText(profile)
	if storedErr != nil || err != nil {
		return false
	}
	return string(stored) == secret.HideInYAML(text) && isOwnRun(dir)
}

func isOwnRun(dir string) bool {
	r, err := history.ReadRun(dir)
	if err != nil {
		return false
	}
	return Known(RunKey(dir, r)) || (NotedNoRuns(r.Version) && MadeInPlace(dir))
}

var beforeNotes = regexp.MustCompile(`^0\.[1-4]\.`)

// NotedNoRuns is true for the releases of Soak that did not note which runs were the user's own.
func NotedNoRuns(version string) bool { return beforeNotes.MatchString(version) }
