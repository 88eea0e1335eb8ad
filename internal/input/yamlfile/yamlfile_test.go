package yamlfile

import (
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"go.yaml.in/yaml/v4"
)

// flat writes a document in one line.
func flat(n *yaml.Node) string {
	var out []string
	switch n.Kind {
	case yaml.MappingNode:
		for key, value := range pairs(n) {
			out = append(out, key.Value+"="+flat(value))
		}
		return "{" + strings.Join(out, " ") + "}"
	case yaml.SequenceNode:
		for _, v := range n.Content {
			out = append(out, flat(v))
		}
		return "[" + strings.Join(out, " ") + "]"
	}
	return n.Value
}

func inUTF16(s string, little bool) string {
	var b strings.Builder
	for _, u := range utf16.Encode([]rune("\ufeff" + s)) {
		high, low := byte(u>>8), byte(u)
		if little {
			high, low = low, high
		}
		b.WriteByte(high)
		b.WriteByte(low)
	}
	return b.String()
}

func TestParse(t *testing.T) {
	const plain = "name: café\nlist:\n  - 1\n  - two\n"
	const parsed = "{name=café list=[1 two]}"
	for _, c := range []struct{ name, src, want string }{
		{"plain", plain, parsed},
		{"byte order mark", "\ufeff" + plain, parsed},
		{"Windows line ends", strings.ReplaceAll(plain, "\n", "\r\n"), parsed},
		{"byte order mark and Windows line ends", "\ufeff" + strings.ReplaceAll(plain, "\n", "\r\n"), parsed},
		{"UTF-16, little end first", inUTF16(plain, true), parsed},
		{"UTF-16, big end first", inUTF16(plain, false), parsed},
		{"marked as a document", "---\n" + plain + "...\n", parsed},
		{"no last line end", strings.TrimSuffix(plain, "\n"), parsed},
		{"addresses in brackets", "a: [:9092, postgres://h/d?ssl=off]\n", "{a=[:9092 postgres://h/d?ssl=off]}"},
		{"anchor and alias", "a: &x 5\nb: *x\n", "{a=5 b=5}"},
		{"alias of fields", "a: &x {p: 1, q: 2}\nb: *x\n", "{a={p=1 q=2} b={p=1 q=2}}"},
		{"merge key", "a: &x {p: 1, q: 2}\nb:\n  <<: *x\n  q: 3\n", "{a={p=1 q=2} b={q=3 p=1}}"},
		{"merge keys, the first counts", "a: &x {p: 1}\nb: &y {p: 2, q: 2}\nc: {<<: [*x, *y]}\n", "{a={p=1} b={p=2 q=2} c={p=1 q=2}}"},
		{"aliases in a list", "a: &x [1, 2]\nb:\n  - *x\n  - &y 3\n  - *y\n", "{a=[1 2] b=[[1 2] 3 3]}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			docs, err := Documents("f", []byte(c.src))
			if len(docs) != 1 {
				t.Fatal(len(docs), err)
			}
			if got := flat(docs[0].n); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestParseRefuses(t *testing.T) {
	for _, c := range []struct{ name, src, want string }{
		{"Windows-1252", "name: soak\ndescription: caf\xe9\n", "2:17: a character is not in UTF-8"},
		{"UTF-16 without a mark", inUTF16("name: x\n", true)[2:], "1:1: this is no text in UTF-8"},
		{"half a character", inUTF16("name: x\n", true) + "a", "2:1: the file is cut off"},
		{"nothing", "", "1:1: want exactly one YAML document"},
		{"two documents", "a: 1\n---\nb: 2\n", "1:1: want exactly one YAML document"},
		{"an alias without an anchor", "a: 1\nb: *x\n", "2:4: no anchor stands before this alias"},
		{"an alias within its own anchor", "a: &x\n  b: *x\n", "no anchor stands before this alias"},
		{"a merge of a word", "a: {<<: 5}\n", "<< wants fields"},
		{"a key twice", "a: 1\nb: 2\na: 3\n", `3:1: mapping key "a" already defined at line 1`},
		{"a line with too little indentation", "# a\nb:\n  c: 1\n  d:\n    e: 1\n   f: 2\ng: 3\n", ":6:4: "},
		{"an open quote", "a: \"b\nc: 1\nd: 2\n", ":1:4: "},
		{"a template", "a: {{ .Values.b }}\n", "1:5: a key must be a single value"},
		{"no space in braces", "a: {b:1}\n", "1:5: a space must follow the colon"},
		{"a negated command", "a: 1\nb: ! pgrep java\n", "2:4: YAML takes this for a tag"},
		{"a negated command with an anchor", "a: &c ! pgrep java\n", "1:4: YAML takes this for a tag"},
		{"a key without a colon", "a: 1\nb 2\nc: 3\n", ":2:1: "},
		{"a tab", "a:\n\tb: 1\n", "2:"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := Read("f.yaml", "it", []byte(c.src), func(*Object) {})
			var y *Error
			if !errors.As(err, &y) || !strings.Contains(y.Error(), "f.yaml:") || !strings.Contains(y.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}

type thing struct {
	name  string
	count int
	wait  time.Duration
	tags  []string
	parts []thing
}

func (x *thing) fields(o *Object) {
	o.Text("name", &x.name, "")
	Number(o, "count", &x.count, 3, 1, 9)
	o.Duration("wait", &x.wait, 0, time.Second, time.Minute)
	Values(o, "tags", &x.tags, func(text string) (string, error) { return text, nil })
	List(o, "parts", "part", &x.parts, func(o *Object, part *thing) { part.fields(o) })
}

// A word stands for a list of one, and for an object's first field. What is written has one form.
func TestObject(t *testing.T) {
	for src, want := range map[string]string{
		"name: a": "name: \"a\"\ncount: 3\n",
		"{name: 007, count: '5', wait: 90s, x: 1}":  `f:1:36: it: unknown field "x"`,
		"{name: 007, count: '5', wait: 90s}":        "f:1:31: it: wait: 1m30s is not between 1s and 1m0s",
		"{tags: b, parts: [c, {name: d, count: }]}": "count: 3\ntags: [b]\nparts:\n  - name: \"c\"\n    count: 3\n  - name: \"d\"\n    count: 3\n",
		"parts: [{parts: [{count: 10}]}]":           "f:1:26: part 1: part 1: count: 10 is not between 1 and 9",
		"parts: [[a]]":                              "f:1:9: part 1: want fields (name: value)",
	} {
		var x thing
		got := ""
		if err := Read("f", "it", []byte(src), x.fields); err != nil {
			got = err.Error()
		} else {
			got = string(Write(x.fields))
		}
		if got != want {
			t.Errorf("%s\ngot  %s\nwant %s", src, got, want)
		}
	}
}

// A field may be called by a number, and where it stands can be told after the reading.
func TestNumbersAsNames(t *testing.T) {
	var ids []string
	var name string
	var at Error
	err := Read("f", "it", []byte("nodes:\n  3:\n    name: a\n"), func(o *Object) {
		o.Object("nodes", false, func(o *Object) {
			ids = o.Names(nil)
			o.Object("3", false, func(o *Object) { o.Text("name", &name, "") })
			at = o.Mark("3")
		})
	})
	if err != nil || len(ids) != 1 || ids[0] != "3" || name != "a" {
		t.Errorf("%q, %q, %v", ids, name, err)
	}
	if at.Msg = "late"; at.Error() != "f:2:3: late" {
		t.Error(at.Error())
	}
	if err := Read("f", "it", []byte("7: a\n"), func(*Object) {}); err == nil || err.Error() != `f:1:1: it: unknown field "7"` {
		t.Error(err)
	}
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{"a: &x {p: 1}\nb: {<<: *x}\n", "\ufeffa: 1\r\n", "a: [*x]\n", inUTF16("a: 1\n", true)} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, src []byte) {
		err := Read("f", "it", src, new(thing).fields)
		if _, placed := errors.AsType[*Error](err); err != nil && !placed {
			t.Errorf("%v has no place", err)
		}
	})
}
