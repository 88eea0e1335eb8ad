package promise

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// fact is something that a script may rely on: a command's exit code, a folder's file, or a JSON
// object's field with its type.
type fact struct{ of, word string }

func (f fact) String() string { return f.of + ": " + f.word }

type facts map[fact]bool

func (s facts) add(of, word string) { s[fact{of, strings.ReplaceAll(word, " ", "_")}] = true }

// text has a line for each subject: its name, a tab, and its words.
func (s facts) text() []byte {
	words := map[string][]string{}
	for f := range s {
		words[f.of] = append(words[f.of], f.word)
	}
	var text []byte
	for _, of := range slices.Sorted(maps.Keys(words)) {
		slices.Sort(words[of])
		text = fmt.Appendf(text, "%s\t%s\n", of, strings.Join(words[of], " "))
	}
	return text
}

func (s facts) read(text []byte) {
	for line := range strings.Lines(string(text)) {
		of, words, _ := strings.Cut(line, "\t")
		for word := range strings.FieldsSeq(words) {
			s.add(of, word)
		}
	}
}

// lackedBy lists the facts that another set does not have.
func (s facts) lackedBy(other facts) (lacked []fact) {
	for f := range s {
		if !other[f] {
			lacked = append(lacked, f)
		}
	}
	return lacked
}

// addJSON adds the fields of one object, or of an object a line. It passes over any other text.
func (s facts) addJSON(source string, text []byte) {
	if json.Valid(text) {
		s.addObject(source, text)
		return
	}
	// Most lines of a history differ only in their numbers, and decoding them all takes long.
	seen, form := map[string]bool{}, []byte(nil)
	for line := range bytes.Lines(text) {
		form = slices.DeleteFunc(append(form[:0], line...), func(c byte) bool { return '0' <= c && c <= '9' })
		if !seen[string(form)] {
			seen[string(form)] = true
			s.addObject(source, line)
		}
	}
}

func (s facts) addObject(source string, text []byte) {
	var object map[string]any
	// Whether a run says that it is waiting depends on the machine's speed.
	if json.Unmarshal(text, &object) != nil || object["type"] == "waiting" {
		return
	}
	for _, field := range []string{"type", "event"} {
		if kind, ok := object[field].(string); ok {
			source += " (" + kind + ")"
		}
	}
	s.addFields(source+" ", object)
}

// keyedByData are the objects whose keys are no fields. They change with what a seed draws.
var keyedByData = regexp.MustCompile(`\.(met|kinds|by_excuse|decisions|inconclusive|files)$`)

// runID is a key that is no field either. Each run draws another.
var runID = regexp.MustCompile(`^[0-9a-f]{16}$`)

func (s facts) addFields(path string, value any) {
	switch v := value.(type) {
	case []any:
		for _, element := range v {
			s.addFields(path+"[]", element)
		}
	case map[string]any:
		for name, field := range v {
			if keyedByData.MatchString(path) || runID.MatchString(name) {
				name = "*"
			}
			if field != nil {
				s.add(strings.TrimSpace(path), name+"="+typeOf(field))
				s.addFields(path+"."+name, field)
			}
		}
	}
}

func typeOf(value any) string {
	switch value.(type) {
	case []any:
		return "list"
	case map[string]any:
		return "object"
	case float64:
		return "number"
	}
	return fmt.Sprintf("%T", value)
}

var (
	// datedName is the name of a run's or a gate's folder.
	datedName = regexp.MustCompile(`\d{8}T\d{6}Z[^/]*`)
	// drawnSeed is too long to be a script's own.
	drawnSeed = regexp.MustCompile(`"seed": "?\d{7}`)
)

// collect adds the files under root to written, and the fields of those with JSON to fields. It
// leaves out the given paths. What a run with a drawn seed contains would be chance.
func collect(root string, given []string, written, fields facts) error {
	return fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if slices.Contains(given, name) || strings.HasPrefix(entry.Name(), ".") {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		plain := datedName.ReplaceAllString(name, "DATED")
		written.add("folder "+filepath.Dir(plain), filepath.Base(plain))
		if entry.Name() == "tries" { // which of a search's runs are kept is no promise
			return fs.SkipDir
		}
		if ext := filepath.Ext(name); ext != ".json" && ext != ".jsonl" || filepath.Dir(name) == "." || !entry.Type().IsRegular() {
			return nil
		}
		if run, err := os.ReadFile(filepath.Join(root, filepath.Dir(name), "run.json")); err == nil && drawnSeed.Match(run) {
			return nil
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		fields.addJSON(entry.Name(), text)
		return err
	})
}

func TestAFieldThatIsGoneOrHasAnotherTypeIsLacked(t *testing.T) {
	old, recorded, now := facts{}, facts{}, facts{}
	old.addJSON("list", []byte("a note\n"+`{"type":"run","seed":1,"why":null,"rows":[{"a":"x"},{"b":true}]}`+"\n"))
	recorded.read(old.text())
	now.addJSON("list", []byte(`{"type":"run","seed":"1","more":1,"rows":[{"a":"y"}]}`))
	lacked := recorded.lackedBy(now)
	slices.SortFunc(lacked, func(a, b fact) int { return strings.Compare(a.of, b.of) })
	if d := cmp.Diff("[list (run): seed=number list (run) .rows[]: b=bool]", fmt.Sprint(lacked)); d != "" {
		t.Error(d)
	}
}
