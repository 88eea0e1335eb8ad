package commands

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"soak/internal/input/userfile"
	"soak/internal/input/yamlfile"
	"soak/internal/text/english"
)

// File is a user's file of commands.
type File struct {
	name   string
	all    set // for every broker
	own    map[int32]set
	listed map[int32]yamlfile.Error // where the file names a broker

	addresses map[int32]string // of nodes behind a gateway
}

// set is the commands of a file's object, by their names.
type set map[string]command

// command is a template, and where it stands.
type command struct {
	text string
	at   yamlfile.Error
}

// view is what a command can name.
type view struct{ ID int32 }

// maxFile bounds a file of commands: it is a page.
const maxFile = 1 << 20

// Read reads a file. Each error is a *yamlfile.Error.
func Read(file string) (*File, error) {
	text, err := userfile.ReadFile(file, maxFile)
	if err != nil {
		return nil, &yamlfile.Error{File: file, Msg: errors.Unwrap(err).Error()}
	}
	return read(file, text)
}

func read(name string, text []byte) (*File, error) {
	f := &File{name: name, own: map[int32]set{}, listed: map[int32]yamlfile.Error{}, addresses: map[int32]string{}}
	err := yamlfile.Read(name, "the commands", text, func(o *yamlfile.Object) {
		f.all = commands(o)
		o.Object("brokers", false, f.brokers)
		if f.all.breaks() || len(f.own) == 0 {
			f.all.check(o)
		}
	})
	if wrong := (*yamlfile.Error)(nil); errors.As(err, &wrong) && f.all == nil && wrong.Hint == "" {
		wrong.Hint = "a command with colons, or one that begins with quotes or braces, goes on a line of its own below kill: |"
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

// brokers reads the commands that single brokers have of their own.
func (f *File) brokers(o *yamlfile.Object) {
	for _, name := range o.Names(nil) {
		id, err := strconv.ParseInt(name, 10, 32)
		if err != nil || id < 0 || strconv.FormatInt(id, 10) != name {
			o.Fail(name, "write it as in 3: {kill: …}", "%q is no broker's id", name)
		}
		o.Object(name, false, func(o *yamlfile.Object) {
			own := commands(o)
			f.readAddress(int32(id), o)
			f.own[int32(id)] = own
			f.all.with(own).check(o)
		})
		if !o.Has(name) {
			o.Fail("", "", "%s has no commands", name)
		}
		f.listed[int32(id)] = o.Mark(name)
	}
}

// commands reads those that an object has.
func commands(o *yamlfile.Object) set {
	s := set{}
	for _, name := range []string{"kill", "stop", "start", "pause", "resume"} {
		var text string
		o.Text(name, &text, "")
		if !o.Has(name) {
			continue
		}
		c := command{text, o.Mark(name)}
		if _, err := c.fill(1); err != nil {
			o.Fail(name, templateHint, "%s: %s", name, words(err))
		}
		s[name] = c
	}
	return s
}

const templateHint = "{{.ID}} is the broker's id, and there is nothing else"

// words are a template's error without the name and place that the template has in Go.
func words(err error) string {
	text := err.Error()
	if _, what, found := strings.Cut(text, ">: "); found {
		return what
	}
	if parts := strings.SplitN(text, ": ", 3); len(parts) == 3 && parts[0] == "template" {
		return parts[2]
	}
	return text
}

// fill gives the command for a broker; "" if there is none.
func (c command) fill(id int32) (string, error) {
	text, err := userfile.Fill(template.New("command"), c.text, view{id})
	return strings.TrimSpace(text), err
}

// with lays a broker's own commands over those for every broker.
func (s set) with(own set) set {
	both := maps.Clone(s)
	maps.Copy(both, own)
	return both
}

// has reports whether there is something to run.
func (s set) has(name string) bool {
	text, err := s[name].fill(1)
	return text != "" || err != nil
}

func (s set) breaks() bool { return s.has("kill") || s.has("stop") || s.has("pause") }

// check refuses commands that break a broker and do not have it run again.
func (s set) check(o *yamlfile.Object) {
	_, starts := s["start"]
	switch {
	case !s.breaks():
		o.Fail("", "kill: ssh kafka-{{.ID}} sudo systemctl kill -s KILL kafka", "want one of kill, stop and pause")
	case !starts && (s.has("kill") || s.has("stop")):
		o.Fail("", `start: "" says that a broker comes back by itself, as on Kubernetes`, "start is missing: nothing would have the broker run again")
	case s.has("pause") && !s.has("resume"):
		o.Fail("pause", "", "resume is missing: nothing would have a paused broker go on")
	}
}

// For gives the commands for the brokers of a cluster: for all of them, or for those alone that the
// file names if it has no others. If these have addresses, they are the nodes behind the one broker
// of the cluster.
func (f *File) For(ids []int32) (found []Broker, err error) {
	if len(f.addresses) > 0 {
		if ids, err = f.behindGateway(ids); err != nil {
			return nil, err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(f.listed)) {
		if !slices.Contains(ids, id) {
			problem := f.listed[id]
			problem.Msg, problem.Hint = fmt.Sprintf("the cluster has no broker %d", id), "it has "+list(ids)
			if len(ids) == 1 {
				problem.Hint += "; " + gatewayHint
			}
			return nil, &problem
		}
	}
	for _, id := range slices.Sorted(slices.Values(ids)) {
		own, named := f.own[id]
		if !named && !f.all.breaks() {
			continue
		}
		b, err := f.all.with(own).broker(id)
		if err != nil {
			return nil, err
		}
		b.Address = f.addresses[id]
		found = append(found, b)
	}
	if len(found) == 0 {
		return nil, &yamlfile.Error{File: f.name, Msg: "the cluster has no broker that the commands are for"}
	}
	return found, nil
}

// Of gives the commands for one broker, whatever cluster it belongs to.
func (f *File) Of(id int32) (Broker, error) { return f.all.with(f.own[id]).broker(id) }

func (s set) broker(id int32) (Broker, error) {
	b := Broker{ID: id}
	for name, text := range map[string]*string{"kill": &b.Kill, "stop": &b.Stop, "start": &b.Start, "pause": &b.Pause, "resume": &b.Resume} {
		var err error
		if *text, err = s[name].fill(id); err != nil {
			problem := s[name].at
			problem.Msg, problem.Hint = fmt.Sprintf("%s: for broker %d: %s", name, id, words(err)), templateHint
			return b, &problem
		}
	}
	return b, nil
}

func list(ids []int32) string { return english.List(slices.Sorted(slices.Values(ids))) }
