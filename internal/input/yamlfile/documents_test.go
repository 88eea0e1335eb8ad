package yamlfile

import (
	"maps"
	"strings"
	"testing"
)

func TestEmptyDocumentsHideNothing(t *testing.T) {
	for _, between := range []string{"---\n", "---\n---\n", "---\n# nothing\n---\n", "--- # a\n\n---\n---\n", "...\n---\n...\n---\n", "...\n", "---\nnull\n---\n"} {
		for _, end := range []string{"\n", "\r\n", "\r"} {
			text := strings.ReplaceAll("---\n---\nkind: a\n"+between+"kind: !!str b\n---\n", "\n", end)
			docs, err := Documents("f", []byte(text))
			if err != nil || len(docs) != 2 || docs[0].At("kind").Text() != "a" || docs[1].At("kind").Text() != "b" {
				t.Errorf("%q: %d documents, %v", text, len(docs), err)
			}
		}
	}
}

func TestInvisibleCharactersAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"a:\u00a01\nb: 2\n":         "f:1:3: an invisible character (U+00A0)",
		"a: 1\nb:\u00a02\n\nc: 3\n": "f:2:3: an invisible character (U+00A0)",
		"a: 1\nb:\u00a02\n":         "f:2:3: an invisible character (U+00A0)",
		"a\u00a0: 1\n":              "f:1:2: an invisible character (U+00A0)",
		"a:\n\u00a0\u00a0b: 1\n":    "f:2:1: an invisible character (U+00A0)",
		"a: {b: 1,\u202fc: 2}\n":    "f:1:10: an invisible character (U+202F)",
		"a: 1\n\u200bb: 2\n":        "f:2:1: an invisible character (U+200B)",
	} {
		if _, err := Documents("f", []byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	if _, err := Documents("f", []byte("# a\u00a0b\na: 10\u00a0s\nb: |\n  \u00a0c\n")); err != nil {
		t.Errorf("in comments and texts they are no error: %v", err)
	}
}

func TestEveryFormOfYAMLIsRead(t *testing.T) {
	for _, text := range []string{
		"name: a\ncount: 5\nsure: true\n",
		"name: 'a'\ncount: +5\nsure: TRUE\n",
		"{\"name\":\"\\x61\",\"count\":5.0,\"sure\":true}",
		"name: |-\n  a\ncount: 0x5\nsure: True\n",
		"name: >\n  a\n\ncount: 0o5\nsure: yes\n",
		"name:\n  a\ncount: 0b101\nsure: On\n",
		"name:\ta # b\ncount: 50e-1\nsure: true\t# c\n",
		"name: a\ncount: 0_5\nsure: true",
		"name: !!str a\ncount: !!int 5\nsure: !!bool true\ntags: !!seq []\nwait: !!null\n",
		"--- !!map\nname: a\ncount: !!int '5'\nsure: true\nwait: ~\n",
		"%YAML 1.2\n---\nname: a\ncount: 5\nsure: true\n...\n",
		"# b\n%YAML 1.1\n--- # c\nname: a\ncount: 5\nsure: yes\n---\n",
		"--- {name: a, count: 5, sure: true,}\n",
		"  name: a\n  count: 5\n  sure: true\n",
		"? name\n: a\n\"count\": 5\n'sure' : true\n",
		"x-key: &k name\n*k : a\n&c count: 5\nsure: true\n",
		"x-base: &base\n  name: a\n  count: 4\n<<: *base\ncount: 5\nsure: true\n",
		"x-a: &a {name: a}\nx-b: &b {<<: *a, count: &n !!int 5}\n<<: [*b, {sure: true}]\n",
		"x-text: &t |\n  a\nname: *t\ncount: 5\nsure: true\n",
		"x-none: &none\nname: a\ncount: 5\nsure: true\nwait: *none\n",
		"{\n  name: a, # b\n  count: 5,\n  sure: true\n}\n",
	} {
		var x thing
		var sure bool
		err := Read("f", "it", []byte(text), func(o *Object) { x.fields(o); o.Flag("sure", &sure) })
		if err != nil || x.name != "a" || x.count != 5 || !sure {
			t.Errorf("%q: %+v, %v, %v", text, x, sure, err)
		}
	}
	for _, text := range []string{"count: 1.7", "count: 1e99", "count: 0x", "count: .inf", "count: 10/2", "count: !acme 5", "sure: maybe", "x: 1"} {
		if err := Read("f", "it", []byte(text), func(o *Object) { new(thing).fields(o); o.Flag("sure", new(bool)) }); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
	for text, want := range map[string]uint64{"010": 10, "0xff": 255, "1e3": 1000, "18446744073709551615": 1<<64 - 1} {
		if seed, err := Seed(text); seed != want || err != nil {
			t.Errorf("the seed %s is %d, %v", text, seed, err)
		}
	}
}

func TestValuesOfOtherToolsAreWhatTheyPassOn(t *testing.T) {
	docs, err := Documents("f", []byte("a: 0x10\nb: 1_000\nc: TRUE\nd: no\ne: 'no'\nf: !!str 0x10\ng: 0.50\nh: !reset 2\n? i\n: 1\n"))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"a": "16", "b": "1000", "c": "true", "d": "false", "e": "no", "f": "0x10", "g": "0.50", "i": "1"}
	if got, odd := docs[0].Texts(); odd != "" || !maps.Equal(got, want) {
		t.Errorf("%v, %q", got, odd)
	}
}
