package commands

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"soak/internal/input/yamlfile"
)

func write(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "nodes.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func inUTF16(s string) string {
	var b []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + s)) {
		b = binary.LittleEndian.AppendUint16(b, u)
	}
	return string(b)
}

func TestFiles(t *testing.T) {
	const plain = "kill: ssh kafka-{{.ID}} kill\nstart: ssh kafka-{{.ID}} start # again\n"
	both := []Broker{{ID: 1, Kill: "ssh kafka-1 kill", Start: "ssh kafka-1 start"}, {ID: 2, Kill: "ssh kafka-2 kill", Start: "ssh kafka-2 start"}}
	for name, c := range map[string]struct {
		text string
		want []Broker
	}{
		"for every broker":  {plain, both},
		"byte order mark":   {"\ufeff" + plain, both},
		"Windows line ends": {strings.ReplaceAll(plain, "\n", "\r\n"), both},
		"UTF-16":            {inUTF16(plain), both},
		"comes back by itself": {
			"kill: a\nstop: b\nstart: ''\n",
			[]Broker{{ID: 1, Kill: "a", Stop: "b"}, {ID: 2, Kill: "a", Stop: "b"}},
		},
		"only a pause": {"pause: a\nresume: b\n", []Broker{{ID: 1, Pause: "a", Resume: "b"}, {ID: 2, Pause: "a", Resume: "b"}}},
		"several lines, with the line ends of Windows": {
			"kill: |\r\n  a\r\n  b\r\nstart: ''\r\n",
			[]Broker{{ID: 1, Kill: "a\nb"}, {ID: 2, Kill: "a\nb"}},
		},
		"one broker alone": {"brokers:\n  2: {kill: a, start: b}\n", []Broker{{ID: 2, Kill: "a", Start: "b"}}},
		"one broker alone, which comes back as all do": {"start: ''\nbrokers: {2: {kill: a}}\n", []Broker{{ID: 2, Kill: "a"}}},
		"one broker differs": {
			"kill: a\nstart: b{{.ID}}\nbrokers:\n  2:\n    kill: c\n",
			[]Broker{{ID: 1, Kill: "a", Start: "b1"}, {ID: 2, Kill: "c", Start: "b2"}},
		},
		"an anchor": {
			"brokers:\n  1: &one {kill: 'a{{.ID}}', start: b}\n  2: *one\n",
			[]Broker{{ID: 1, Kill: "a1", Start: "b"}, {ID: 2, Kill: "a2", Start: "b"}},
		},
		"a command that YAML takes for something else": {"kill: true\nstart: true\n", []Broker{{ID: 1, Kill: "true", Start: "true"}, {ID: 2, Kill: "true", Start: "true"}}},
	} {
		f, err := Read(write(t, c.text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got, err := f.For([]int32{2, 1}); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s:\ngot  %+v, %v\nwant %+v", name, got, err, c.want)
		}
	}
}

func TestFilesThatAreRefused(t *testing.T) {
	for _, c := range []struct{ text, want, hint string }{
		{"", "nodes.yaml:1:1: want exactly one YAML document", ""},
		{"start: a\n", "nodes.yaml:1:1: the commands: want one of kill, stop and pause", "kill: ssh"},
		{"brokers: {}\n", "want one of kill, stop and pause", ""},
		{"kil: a\nstart: b\n", `nodes.yaml:1:1: the commands: unknown field "kil"`, `did you mean "kill"?`},
		{"kill: a\n", "the commands: start is missing", `start: "" says that a broker comes back by itself`},
		{"kill: a\nstart:\n", "the commands: start is missing", ""},
		{"kill: a\nstart: b\npause: c\n", "nodes.yaml:3:8: the commands: resume is missing", ""},
		{"kill: [a, b]\nstart: c\n", "nodes.yaml:1:7: the commands: kill: want a single value", ""},
		{"kill: {{.ID}} a\nstart: c\n", "nodes.yaml:1:", "on a line of its own below kill: |"},
		{"kill: a {{.Id}}\nstart: c\n", "nodes.yaml:1:7: the commands: kill: can't evaluate field Id", "{{.ID}} is"},
		{"kill: a {{.ID\nstart: c\n", "nodes.yaml:1:7: the commands: kill: unclosed action", "{{.ID}} is"},
		{"kill: a {{id}}\nstart: c\n", `nodes.yaml:1:7: the commands: kill: function "id" not defined`, "{{.ID}} is"},
		{"brokers:\n  n1: {kill: a, start: b}\n", `nodes.yaml:2:7: brokers: "n1" is no broker's id`, "write it as in 3:"},
		{"brokers:\n  -1: {kill: a, start: b}\n", `brokers: "-1" is no broker's id`, ""},
		{"brokers:\n  01: {kill: a, start: b}\n", `brokers: "01" is no broker's id`, ""},
		{"brokers:\n  1.5: {kill: a, start: b}\n", "a field's name must be a plain word", ""},
		{"brokers:\n  1: {kill: a, start: b}\n  1: {kill: a, start: b}\n", "nodes.yaml:3:3", ""},
		{"brokers:\n  1:\n", "brokers: 1 has no commands", ""},
		{"brokers:\n  1: a\n", "brokers: 1: want fields", ""},
		{"brokers:\n  1:\n    kill: a\n", "nodes.yaml:3:5: brokers: 1: start is missing", ""},
		{"brokers:\n  3: {kill: a, start: b}\n", "nodes.yaml:2:3: the cluster has no broker 3", "it has 1, 2"},
		{"kill: a\nstart: '{{if eq .ID 2}}{{index .ID 5}}{{end}}'\n", "nodes.yaml:2:1: start: for broker 2: error calling index", ""},
		{strings.Repeat("#", maxFile+1), "nodes.yaml: it has more than 1048576 bytes", ""},
	} {
		f, err := Read(write(t, c.text))
		if err == nil {
			_, err = f.For([]int32{1, 2})
		}
		wrong := (*yamlfile.Error)(nil)
		if !errors.As(err, &wrong) || !strings.Contains(err.Error(), c.want) || !strings.Contains(wrong.Hint, c.hint) {
			t.Errorf("%.80q:\ngot  %v (%+v)\nwant %s (%s)", c.text, err, wrong, c.want, c.hint)
		}
	}
	if _, err := Read("nowhere.yaml"); err == nil || err.Error() != "nowhere.yaml: no such file or directory" {
		t.Error(err)
	}
	if _, err := Read(t.TempDir()); err == nil || !strings.Contains(err.Error(), "is a directory") {
		t.Error(err)
	}
}

// The manual's files can be read.
func TestTheManualsFiles(t *testing.T) {
	manual, err := os.ReadFile("../../docs/your-cluster.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(manual), "\n### Your own commands\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section, _, _ = strings.Cut(section, "\n### ")
	examples := strings.Split(section, "```yaml\n")[1:]
	if len(examples) != 1 {
		t.Errorf("%d files", len(examples))
	}
	for _, text := range examples {
		text, _, _ = strings.Cut(text, "```")
		f, err := Read(write(t, text))
		if err != nil {
			t.Fatal(err)
		}
		if brokers, err := f.For([]int32{3}); err != nil || !strings.Contains(brokers[0].Kill, "-3 ") || len(Warnings(brokers)) > 0 {
			t.Errorf("%+v, %v", brokers, err)
		}
	}
}
