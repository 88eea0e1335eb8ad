package runspec

import (
	"encoding/csv"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// option is a field of a Spec that has a flag.
type option struct {
	name  string
	csv   bool // commas separate the flag's values
	field reflect.Value
}

// options are those of one of the two commands, in the order of their fields.
func (s *Spec) options(ofApp bool) []option {
	other := reflect.TypeFor[App]()
	if ofApp {
		other = reflect.TypeFor[Cluster]()
	}
	return optionsOf(reflect.ValueOf(s).Elem(), other)
}

func optionsOf(v reflect.Value, leftOut reflect.Type) (all []option) {
	for field, value := range v.Fields() {
		name, form, _ := strings.Cut(field.Tag.Get("flag"), ",")
		if name != "" {
			all = append(all, option{name, form == "csv", value})
		} else if field.Type.Kind() == reflect.Struct && field.Type != leftOut {
			all = append(all, optionsOf(value, leftOut)...)
		}
	}
	return all
}

// values has a word for each use of the flag.
func (o option) values() (words []string) {
	if o.field.IsZero() {
		return nil
	}
	switch v := o.field.Interface().(type) {
	case *uint64:
		return []string{fmt.Sprint(*v)}
	case []string:
		if o.csv && len(v) > 0 {
			return []string{csvLine(v...)}
		}
		return v
	case map[string]string:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			words = append(words, o.pair(name+"="+v[name]))
		}
		return words
	default:
		return []string{fmt.Sprint(v)}
	}
}

// pair writes NAME=VALUE for the flag. One that takes several reads CSV if there is a second equals
// sign, and otherwise drops the quotes at the ends. Saying the pair twice keeps those.
func (o option) pair(text string) string {
	switch {
	case o.csv && strings.Count(text, "=") > 1:
		return csvLine(text)
	case o.csv && strings.HasSuffix(text, `"`):
		return csvLine(text, text)
	}
	return text
}

func csvLine(values ...string) string {
	var line strings.Builder
	_ = csv.NewWriter(&line).WriteAll([][]string{values}) // a builder takes all
	return strings.TrimSuffix(line.String(), "\n")
}

// Flags are the words of the options alone.
func (s Spec) Flags() (words []string) {
	for _, o := range s.options(s.App.Given()) {
		for _, value := range o.values() {
			if words = append(words, "--"+o.name); o.field.Kind() != reflect.Bool {
				words = append(words, value)
			}
		}
	}
	return words
}

// ByFlag has the value of each flag that is given, for comparing two runs.
func (s Spec) ByFlag() map[string]string {
	given := map[string]string{}
	for _, o := range s.options(s.App.Given()) {
		if values := o.values(); len(values) > 0 {
			given[o.name] = strings.Join(values, " ")
		}
	}
	return given
}

// Words are the command that makes the run, without the program. more are further flags.
func (s Spec) Words(more ...string) []string {
	switch {
	case s.App.Given():
		return slices.Concat([]string{"app"}, s.Flags(), more, []string{"--"}, s.App.Command)
	case s.Scenario == "":
		return slices.Concat([]string{"run"}, s.Flags(), more)
	case strings.HasPrefix(s.Scenario, "-"):
		s.Scenario = "./" + s.Scenario
	}
	return slices.Concat([]string{"run", s.Scenario}, s.Flags(), more)
}
