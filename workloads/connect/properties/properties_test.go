package properties

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"
)

// The answers are those of java.util.Properties with Kafka's trimmed values.
func TestParse(t *testing.T) {
	for name, tc := range map[string]struct {
		text string
		want map[string]string
	}{
		"separators":           {"a=1\nb: 2\nc 3\nd\t=\t4\ne = : 5\nf", map[string]string{"a": "1", "b": "2", "c": "3", "d": "4", "e": ": 5", "f": ""}},
		"comments":             {"# a=1\n  ! b=2\n\n   \nc=3 # no comment", map[string]string{"c": "3 # no comment"}},
		"comment, no next":     {"# a \\\nb=2", map[string]string{"b": "2"}},
		"continued":            {"a=x \\\n    y \\\n\t# z\nb=1", map[string]string{"a": "x y # z", "b": "1"}},
		"continued by a blank": {"a=x\\\n\nb=1", map[string]string{"a": "x", "b": "1"}},
		"escaped backslash":    {"a=x\\\\\nb=1", map[string]string{"a": `x\`, "b": "1"}},
		"continued at the end": {"a=x\\", map[string]string{"a": "x"}},
		"escapes":              {`a\ b\=\:c=\t\u00fc\q\"`, map[string]string{"a b=:c": "\u00fcq\""}},
		"two escapes a letter": {`a=\uD83D\uDE00`, map[string]string{"a": "\U0001F600"}},
		"no pair of escapes":   {`a=\\uD83D\uDE00`, map[string]string{"a": "\\uD83D\ufffd"}},
		"continued key":        {"a\\\n  b=1", map[string]string{"ab": "1"}},
		"empty key":            {"=1\n_a=2", map[string]string{"": "1", "_a": "2"}},
		"no expansion":         {"a=${a}${HOME}${", map[string]string{"a": "${a}${HOME}${"}},
		"line ends":            {"a=1\r\nb=2\rc=3\\\r\n  4\n", map[string]string{"a": "1", "b": "2", "c": "34"}},
		"UTF-8, marked":        {"\xef\xbb\xbfa=\u00fc", map[string]string{"a": "\u00fc"}},
		"UTF-8, not marked":    {"a=\u00fc", map[string]string{"a": "\u00c3\u00bc"}}, // as Kafka's tools read it
		"UTF-16, marked":       {"\xff\xfea\x00=\x00\xfc\x00\r\x00\n\x00", map[string]string{"a": "\u00fc"}},
		"UTF-16, big-endian":   {"\xfe\xff\x00a\x00=\x20\xac", map[string]string{"a": "\u20ac"}},
		"ISO-8859-1":           {"a=\xfc", map[string]string{"a": "\u00fc"}},
		"the last counts":      {"a=1\na=2", map[string]string{"a": "2"}},
		"blanks at the end":    {"a=1  \t", map[string]string{"a": "1"}},
	} {
		got, err := Parse([]byte(tc.text))
		if err != nil || !maps.Equal(got, tc.want) {
			t.Errorf("%s: %q, %v; want %q", name, got, err, tc.want)
		}
	}
}

func TestWrongEscapesAreNamedByLineOnly(t *testing.T) {
	for _, value := range []string{`secret\u12`, `secret\uzzzz`, `secret\u+123`, `C:\users\secret`} {
		_, err := Parse([]byte("a=1\n\npassword=\\\n" + value))
		if err == nil || !strings.Contains(err.Error(), "line 3: \\u is not followed") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", value, err)
		}
	}
}

func TestSecretsComeFromElsewhere(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "more.properties"), "pass=from a file")
	write(t, filepath.Join(dir, "token"), "from a folder\n")
	lookup := func(name string) (string, bool) { return "from " + name, name == "PASS" }
	read := func(text string) (map[string]string, error) {
		path := filepath.Join(dir, "client.properties")
		write(t, path, strings.ReplaceAll(text, "DIR", dir))
		return Read(path, lookup)
	}

	got, err := read("a=<${env:PASS}>\nb=${file:DIR/more.properties:pass}\nc=${directory:DIR:token}\nd=${x:y}$\n" +
		"config.providers=vars\nconfig.providers.vars.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\ne=${vars:PASS}")
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"a": "<from PASS>", "b": "from a file", "c": "from a folder", "d": "${x:y}$", "e": "from PASS"} {
		if got[key] != want {
			t.Errorf("%s is %q, want %q", key, got[key], want)
		}
	}
	for text, want := range map[string]string{
		"a=${env:OTHER}":                                       "client.properties: a: the environment variable OTHER is not set",
		"a=${file:DIR/more.properties:x}":                      "has no property x",
		"a=${file:DIR/none:x}":                                 "no such file",
		"a=${directory:DIR:../x}":                              "is no file in the folder",
		"a=${v:x}\nconfig.providers.v.class=com.example.Vault": "com.example.Vault is not supported",
		"a=${v:x}\nconfig.providers=env, v":                    "config.providers.v.class is missing",
	} {
		if _, err := read(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"a=1\n", "a\\\n b:\\u00fc", "\xff=\\", "\xff\xfea\x00=\x00\x00\xd8", "! x\r\ry z", "a=\\\\\\\n\\"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := Parse(text)
		if err != nil {
			return
		}
		// What was understood can be written down and read again.
		var again strings.Builder
		for key, value := range p {
			if !utf8.ValidString(key) || !utf8.ValidString(value) {
				t.Fatalf("%q = %q is no text", key, value)
			}
			again.WriteString(Line(key, value))
		}
		back, err := Parse([]byte(again.String()))
		if err != nil || !maps.Equal(p, back) {
			t.Errorf("%q became %q (%v)", p, back, err)
		}
	})
}
