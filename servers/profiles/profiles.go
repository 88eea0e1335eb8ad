// Package profiles reads profiles, and lays a user's settings over them. A profile is a YAML file
// that says how to start a server, how to read its log, and what it promises. The built-in ones are
// the YAML files of this folder, and docs/profile-reference.md describes the keys.
//
// The result is a [servers.Profile], from which a driver starts the nodes. Package run/launch
// builds it in this order, so that later settings override earlier ones:
//
//	file, err := profiles.Read("kafka")
//	p, err := file.ForProcesses(set, "--set") // or ForImage, for containers
//	profiles.UseExtras(&p, extras)            // optional features, such as tiered storage
//	err = profiles.Tune(&p, settings)         // the scenario's settings
//	laid, err := profiles.Lay(p, config, os.LookupEnv)
//	err = laid.On(&p, nodes)                  // the files of --config
//
// internal/configfile reads those files in their many forms, such as Compose or Kubernetes.
// internal/shape rebuilds their listeners, logins and racks on one machine.
//
// The package must not start a server or judge one. Its errors must not quote a secret.
package profiles

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/input/userfile"
	"soak/internal/input/yamlfile"
	"soak/servers"
)

//go:embed *.yaml
var files embed.FS

// BlackBox is the profile of the reference broker. It alone takes bugs, and can be simulated.
const BlackBox = "black-box"

// Names lists the built-in profiles.
func Names() []string {
	var names []string
	all, _ := files.ReadDir(".") // an embedded folder has no errors
	for _, f := range all {
		names = append(names, strings.TrimSuffix(f.Name(), ".yaml"))
	}
	return names
}

// Source is the text of a built-in profile, to start one's own from.
func Source(name string) (text string, known bool) {
	b, err := files.ReadFile(name + ".yaml")
	return string(b), err == nil
}

// File is a profile that has been read and parsed. Its methods read it no more, and return copies
// with a user's values. Each error is a *yamlfile.Error.
type File struct {
	servers.Profile        // as it is written
	Path            string // the file, or the name of a built-in profile
	Text            []byte // in the file's own encoding
}

// maxFile bounds a profile: it is a page or two.
const maxFile = 1 << 20

// Read reads a profile, by its name or as a file.
func Read(name string) (*File, error) {
	if _, isBuiltIn := Source(name); isBuiltIn {
		return BuiltIn(name), nil
	}
	text, err := userfile.ReadFile(name, maxFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &yamlfile.Error{Msg: fmt.Sprintf("no profile and no file is called %q", name), Hint: "profiles: " + strings.Join(Names(), ", ") + "; or the path of a YAML file"}
	}
	if err != nil {
		return nil, &yamlfile.Error{File: name, Msg: errors.Unwrap(err).Error()}
	}
	p, err := read(name, text)
	if err != nil {
		return nil, err
	}
	p.Source, _ = userfile.Text(text) // it has just been read
	return &File{Profile: p, Path: name, Text: text}, nil
}

// BuiltIn is Read for one of Names.
func BuiltIn(name string) *File {
	text, _ := Source(name)
	p, err := read(name, []byte(text))
	if err != nil {
		panic(fmt.Sprintf("profiles: %s: %v", name, err)) // a test reads them all
	}
	return &File{Profile: p, Path: name, Text: []byte(text)}
}

// Accept refuses names to set that the profile does not have. It returns the profile with its own
// values still, and with the data folder that follows from set.
func (f *File) Accept(set map[string]string) (p servers.Profile, err error) {
	p = f.Profile
	p.Set = maps.Clone(p.Set)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if _, known := p.Set[name]; !known {
			return p, &yamlfile.Error{Msg: fmt.Sprintf("the profile %s has nothing to set that is called %q", p.Name, name), Hint: "it has " + strings.Join(slices.Sorted(maps.Keys(p.Set)), ", ")}
		}
	}
	p.Data, err = dataFolder(p, set)
	return p, err
}

// ForProcesses returns the profile for child processes. Hints name flag as the source of set.
func (f *File) ForProcesses(set map[string]string, flag string) (servers.Profile, error) {
	p, err := f.Accept(set)
	if err != nil {
		return p, err
	}
	if usual, err := dataFolder(f.Profile, nil); err == nil && usual != p.Data {
		return p, &yamlfile.Error{Msg: "the data folder can be set only for containers", Hint: "child processes keep their data under $TMPDIR"}
	}
	for name, value := range set {
		p.Set[name] = absolute(value)
	}
	if err := complete(p, flag); err != nil {
		return p, err
	}
	for _, text := range p.Needs {
		path, err := p.Fill(text, servers.NodeView{})
		if err != nil {
			return p, &yamlfile.Error{File: f.Path, Msg: "needs: " + err.Error()}
		}
		if _, err := os.Stat(path); err != nil {
			return p, &yamlfile.Error{Msg: fmt.Sprintf("the profile %s needs %s, which is not there", p.Name, path), Hint: "give another value with " + flag}
		}
	}
	return p, nil
}

// ForImage is ForProcesses for containers: paths are those in the image.
func (f *File) ForImage(set map[string]string, flag string) (servers.Profile, error) {
	p, err := f.Accept(set)
	if err != nil {
		return p, err
	}
	maps.Copy(p.Set, p.ImageSet)
	maps.Copy(p.Set, set)
	return p, complete(p, flag)
}

// dataFolder is where containers have their volume, with the values that a user sets.
func dataFolder(p servers.Profile, set map[string]string) (string, error) {
	p.Set = maps.Clone(p.Set)
	maps.Copy(p.Set, p.ImageSet)
	maps.Copy(p.Set, set)
	folder, err := p.Fill(p.Data, servers.NodeView{})
	switch {
	case err != nil:
		return "", &yamlfile.Error{Msg: "data: " + err.Error()}
	case folder != p.Data && (!strings.HasPrefix(folder, "/") || strings.Trim(folder, "/.") == ""):
		return "", &yamlfile.Error{Msg: fmt.Sprintf("%q cannot be the data folder of a container", folder), Hint: "give an absolute path, such as /soak-data"}
	}
	return folder, nil
}

// read takes a profile from its file.
func read(name string, text []byte) (servers.Profile, error) {
	p := servers.Profile{Silent: true, Misused: -1, Set: map[string]string{}}
	err := yamlfile.Read(name, "the profile", text, profileKeys(&p))
	if len(p.Ended) == 0 {
		p.Ended = []int{0}
	}
	if err == nil {
		err = checkNames(name, text, p)
	}
	return p, err
}

// profileKeys names the keys of a profile, for reading a file and for the manual's table.
func profileKeys(p *servers.Profile) func(*yamlfile.Object) {
	return func(o *yamlfile.Object) {
		o.Text("name", &p.Name, "")
		o.Text("description", &p.About, "")
		o.Text("software", &p.Software, p.Name)
		o.Texts("set", &p.Set)
		o.Text("image", &p.Image, "")
		o.Text("data", &p.Data, "/data")
		o.Texts("image_set", &p.ImageSet)
		yamlfile.Values(o, "needs", &p.Needs, word)
		p.Ports = map[string]int{servers.PortClient: 9092, servers.PortPeer: 9093}
		ports(o, p)
		o.Texts("files", &p.Files)
		o.Lists("prepare", &p.Prepare)
		yamlfile.Values(o, "command", &p.Command, word)
		o.Texts("env", &p.Env)
		o.Object("stop", false, func(o *yamlfile.Object) {
			yamlfile.Values(o, "exit", &p.Ended, strconv.Atoi)
			o.Duration("within", &p.StopWithin, 0, 0, time.Minute)
		})
		observed := "metadata"
		o.Word("observe", &observed, "metadata", "metadata-log")
		p.MetadataLog = observed == "metadata-log"
		yamlfile.List(o, "log", "pattern", &p.Log, pattern)
		o.Object("levels", false, func(o *yamlfile.Object) {
			level(o, "error", &p.Levels.Error)
			level(o, "warning", &p.Levels.Warning)
		})
		yamlfile.List(o, "hints", "hint", &p.Hints, hint)
		o.Object("config", false, func(o *yamlfile.Object) { settings(o, &p.Settings) })
		o.Object("disk", false, func(o *yamlfile.Object) { disk(o, p) })
		o.Object("extras", false, func(o *yamlfile.Object) { extras(o, p) })
		o.Text("client", &p.Client, "")
		if p.Client != "" && kversion.FromString(p.Client) == nil {
			o.Fail("client", "client: \"3.5\"", "client: %q is no release of Kafka", p.Client)
		}
		o.Object("times", false, func(o *yamlfile.Object) {
			o.Duration("session", &p.Session, 0, 0, time.Hour)
			o.Duration("interval", &p.Interval, 0, 0, time.Hour)
			o.Duration("failover", &p.Failover, 0, 0, time.Hour)
			o.Duration("in_sync", &p.InSync, 0, 0, time.Hour)
			o.Duration("bad_disk", &p.BadDisk, 0, 0, time.Hour)
			o.Duration("lag", &p.Lag, 0, 0, time.Hour)
			o.Duration("retention", &p.Retention, 0, 0, time.Hour)
		})
		abilities(o, p)
		o.Object("older", false, func(o *yamlfile.Object) { older(o, p) })
		companions(o, p)
		for name := range p.ImageSet {
			if _, known := p.Set[name]; !known {
				o.Fail("image_set", "", "image_set: set has no %q", name)
			}
		}
		if _, known := p.Files[p.Settings.File]; !known && len(p.Settings.Thresholds) > 0 {
			o.Fail("config", "name one of the profile's files", "config: thresholds go into the file %q, and files has none such", p.Settings.File)
		}
		if p.Name == "" || len(p.Command) == 0 {
			o.Fail("name", "name: mine, command: [my-server, --port, \"{{.Listen.client}}\"]", "name and command are needed")
		}
		logged := p.Logged()
		if !slices.Contains(logged, "started") {
			o.Fail("log", "log: [{is: started, match: 'ready'}]", "no pattern says when a node has started")
		}
		if slices.Contains(logged, "check") && !slices.Contains(logged, "leader") {
			o.Fail("log", "{is: leader, match: 'became leader at term (?P<term>\\d+)'}", "checks are judged by who leads, and no pattern says that")
		}
	}
}

func word(text string) (string, error) { return text, nil }

func ports(o *yamlfile.Object, p *servers.Profile) {
	texts := map[string]string{}
	o.Texts("ports", &texts)
	for name, text := range texts {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > 65535 {
			o.Fail("ports", "", "ports: %s: %q is no port", name, text)
		}
		p.Ports[name] = n
	}
}

func pattern(o *yamlfile.Object, l *servers.LogPattern) {
	compile := func(name string) *regexp.Regexp {
		var text string
		o.Text(name, &text, "")
		r, err := regexp.Compile(text)
		if err != nil {
			o.Fail(name, "", "%s: %v", name, err)
		}
		if text == "" {
			return nil
		}
		return r
	}
	meanings := []string{"started", "version", "leader", "resigned", "check", "refused", "rejected", "denied", "fatal", "disk_failed", "bug", "accepted", "heap"}
	for _, t := range history.LoggedTransitions() {
		meanings = append(meanings, string(t))
	}
	o.Word("is", &l.Is, meanings...)
	if l.Match, l.Except = compile("match"), compile("except"); l.Match == nil {
		o.Fail("match", "match: 'Server started'", "match is missing")
		l.Match = regexp.MustCompile(`$.`)
	}
	if l.Is == "heap" && l.Match.SubexpIndex("size") < 0 {
		o.Fail("match", `match: 'heap after collection: (?P<size>\d+M)'`, "match: the pattern of heap has no group size")
	}
	if (l.Is == "bug" || l.Is == "accepted") && l.Match.MatchString("") {
		o.Fail("match", "match: 'invariant broken'", "match: the pattern matches every line")
	}
	if l.Is == "refused" {
		l.Is = "cannot_propose"
	}
}

// level reads the pattern of a log level.
func level(o *yamlfile.Object, name string, text *string) {
	o.Text(name, text, "")
	if r, err := regexp.Compile(*text); err != nil {
		o.Fail(name, "", "%s: %v", name, err)
	} else if *text != "" && r.MatchString("") {
		o.Fail(name, name+": '^E\\d{4} '", "%s: the pattern matches an empty line", name)
	}
}

func hint(o *yamlfile.Object, h *servers.StartHint) {
	var match string
	o.Text("match", &match, "")
	o.Text("hint", &h.Hint, "")
	var err error
	if h.Match, err = regexp.Compile(match); err != nil {
		o.Fail("match", "", "match: %v", err)
	}
	if match == "" || h.Hint == "" {
		o.Fail("", "{match: 'no licence', hint: '--set licence=FILE'}", "match and hint are needed")
	}
}

// complete refuses a name without a value.
func complete(p servers.Profile, flag string) error {
	for _, name := range slices.Sorted(maps.Keys(p.Set)) {
		if p.Set[name] == "" {
			return &yamlfile.Error{Msg: fmt.Sprintf("the profile %s needs a value for %s", p.Name, name), Hint: flag + " " + name + "=VALUE"}
		}
	}
	return nil
}

// absolute makes a path of a file or folder that is there absolute: nodes run in folders of their own.
func absolute(value string) string {
	info, err := os.Stat(value)
	if err != nil || !info.IsDir() && !strings.ContainsRune(value, filepath.Separator) {
		return value
	}
	if path, err := filepath.Abs(value); err == nil {
		return path
	}
	return value
}
