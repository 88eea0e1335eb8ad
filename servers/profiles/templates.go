package profiles

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"soak/internal/input/userfile"
	"soak/internal/input/yamlfile"
	"soak/internal/text/nearest"
	"soak/servers"
)

// failure is a template that could not be filled.
type failure struct {
	key, text string // of the profile
	err       error
	of        *servers.Companion // whose text it is; nil: the nodes'
}

// text/template has its details only in the words of its errors.
var (
	failedAt   = regexp.MustCompile(`(?s)template: text:(\d+)(?::\d+)?: (?:executing "text" at <(.*?)>: )?(.*)`)
	noField    = regexp.MustCompile(`^can't evaluate field (\w+) in type (\S+)`)
	noKey      = regexp.MustCompile(`^map has no entry for key "(.*)"`)
	noFunction = regexp.MustCompile(`^function "(.*)" not defined`)
)

var functions = []string{"host", "port", "classpath", "paths", "hasclass", "eq", "ne", "and", "or", "not", "index", "len", "printf"}

// parts are the template's line, the expression that failed, and why.
func (f failure) parts() (line, expression, why string) {
	m := failedAt.FindStringSubmatch(f.err.Error())
	if m == nil {
		return f.text, "", f.err.Error()
	}
	lines := strings.Split(f.text, "\n")
	number, _ := strconv.Atoi(m[1])
	return strings.TrimSpace(lines[min(max(number, 1), len(lines))-1]), m[2], m[3]
}

// certain reports whether the template has a wrong name, passes a limit, or is none.
func (f failure) certain() bool {
	_, expression, why := f.parts()
	_, executing := errors.AsType[template.ExecError](f.err)
	return !executing || errors.Is(f.err, userfile.ErrTemplate) || noField.MatchString(why) || noKey.MatchString(why) && keysOf(expression, servers.Profile{}) != nil
}

// keysOf are the names that the map in an expression has; nil if it is none of the known maps.
func keysOf(expression string, p servers.Profile) []string {
	switch names := strings.Split(expression, "."); {
	case slices.Contains(names, "Set"):
		return append([]string{}, slices.Sorted(maps.Keys(p.Set))...)
	case slices.Contains(names, "Companions"):
		known := []string{}
		for _, c := range p.Companions {
			for _, port := range slices.Sorted(maps.Keys(c.Ports)) {
				known = append(known, c.Name+"."+port)
			}
		}
		return known
	case slices.Contains(names, "Listen"), slices.Contains(names, "Peer"):
		return append([]string{}, slices.Sorted(maps.Keys(p.Ports))...)
	}
	return nil
}

// fieldsOf are the names that a template can use of a view.
func fieldsOf[View any]() (names []string) {
	t := reflect.TypeFor[View]()
	for i := range t.NumField() {
		if t.Field(i).IsExported() {
			names = append(names, t.Field(i).Name)
		}
	}
	for i := range t.NumMethod() {
		names = append(names, t.Method(i).Name)
	}
	return names
}

// explain says where the template stands in the profile's source, and which names it could use.
func (f failure) explain(file, source string, p servers.Profile) *yamlfile.Error {
	line, expression, why := f.parts()
	if f.of != nil {
		p.Ports = f.of.Ports
	}
	e := &yamlfile.Error{File: file, Msg: f.key + ": " + strings.TrimPrefix(expression+": "+why, ": ")}
	e.Line, e.Col = locate(source, f.key, line, expression)
	unknown := func(what, name, where string, known []string) {
		e.Msg = fmt.Sprintf("%s: the template has the unknown %s", f.key, what)
		e.Hint = where + strings.Join(known, ", ")
		if near := nearest.Word(name, known); near != "" {
			e.Hint = "did you mean " + near + "? " + e.Hint
		}
	}
	if m := noField.FindStringSubmatch(why); m != nil {
		switch m[2] {
		case reflect.TypeFor[servers.NodeView]().String():
			unknown("name "+expression, m[1], "known names: ", fieldsOf[servers.NodeView]())
		case reflect.TypeFor[servers.PeerView]().String():
			unknown("name "+expression, m[1], "the node that is started is $, as in $.ID; each of .Nodes has only ", fieldsOf[servers.PeerView]())
		default:
			unknown("name "+expression, m[1], "what stands before ."+m[1]+" has no parts; known names: ", fieldsOf[servers.NodeView]())
		}
	} else if m := noKey.FindStringSubmatch(why); m != nil && keysOf(expression, p) != nil {
		key := "ports"
		if strings.Contains(expression, ".Set.") {
			key = "set"
		} else if strings.Contains(expression, ".Companions.") {
			key = "companions"
		}
		unknown("name "+expression, m[1], "add it to "+key+", which has: ", keysOf(expression, p))
	} else if m := noFunction.FindStringSubmatch(why); m != nil {
		unknown("function "+m[1], m[1], "a name begins with a dot, as in {{.ID}}; known functions: ", functions)
	}
	return e
}

// locate finds the first of the texts in a source, from a top-level key on. YAML may have folded or
// escaped a text, so the later ones are shorter. Failing those, it gives the key's own place.
func locate(source, key string, texts ...string) (line, col int) {
	lines := strings.Split(source, "\n")
	first := max(0, slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(l, key+":") }))
	for _, text := range texts {
		for i, l := range lines[first:] {
			if at := strings.Index(l, text); at >= 0 && text != "" && !strings.HasPrefix(strings.TrimSpace(l), "#") {
				return first + i + 1, len([]rune(l[:at])) + 1
			}
		}
	}
	return first + 1, 1
}
