package gate

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"soak/chaos/scenario"
	"soak/results/known"
	"soak/workloads/connect/properties"
)

// A gate reads most kinds of files that users write, so their encodings are tested together here.
func TestFilesAreReadAsPeopleSaveThem(t *testing.T) {
	t.Chdir(t.TempDir())
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	kinds := []struct {
		text, want string
		read       func(path string) (any, error)
	}{
		{"description: >\n  a\n  b\ntopics: [{name: t}]\n", "a b", func(path string) (any, error) { return scenario.Load(path) }},
		{"drivers: [sim]\nscenarios:\n  - quick\nname: a-b\n", "a-b", func(path string) (any, error) { return Load(path, now) }},
		{"known_failures:\n  - failure: records-lost\n    expires: 2030-02-01\n    owner: ann\n", "ann", func(path string) (any, error) { return known.Load(path, now) }},
		{"sasl.jaas.config=a \\\n  b;\nacks=all\n", "map[acks:all sasl.jaas.config:a b;]", func(path string) (any, error) { return properties.Read(path, nil) }},
	}
	for _, kind := range kinds {
		read := func(saved string) string {
			if err := os.WriteFile("file.yaml", []byte(saved), 0o600); err != nil {
				t.Fatal(err)
			}
			value, err := kind.read("file.yaml")
			return fmt.Sprint(value, err)
		}
		windows := strings.ReplaceAll(kind.text, "\n", "\r\n")
		inUTF16 := func(order unicode.Endianness, mark unicode.BOMPolicy) string {
			saved, _ := unicode.UTF16(order, mark).NewEncoder().String(windows) // ASCII always fits
			return saved
		}
		for name, c := range map[string]struct{ saved, want string }{
			"plain":                 {kind.text, kind.want},
			"no last line end":      {strings.TrimSpace(kind.text), kind.want},
			"CR":                    {strings.ReplaceAll(kind.text, "\n", "\r"), kind.want},
			"CRLF":                  {windows, kind.want},
			"UTF-8 with a mark":     {"\ufeff" + windows, kind.want},
			"UTF-16 LE":             {inUTF16(unicode.LittleEndian, unicode.UseBOM), kind.want},
			"UTF-16 BE":             {inUTF16(unicode.BigEndian, unicode.UseBOM), kind.want},
			"UTF-16 without a mark": {inUTF16(unicode.LittleEndian, unicode.IgnoreBOM), "without a byte order mark"},
			"UTF-16, cut off":       {inUTF16(unicode.LittleEndian, unicode.UseBOM) + "a", "cut off"},
		} {
			got := read(c.saved)
			isRead := strings.HasSuffix(got, "<nil>")
			if !strings.Contains(got, c.want) || isRead != (c.want == kind.want) {
				t.Errorf("%q, %s: got %s, want %s", kind.text, name, got, c.want)
			}
		}
	}
}
