package secret

import (
	"regexp"
	"slices"
	"strings"
)

// Placeholder stands for a secret in YAML, which would read Mask as an alias.
const Placeholder = "SOAK-HID-THIS-SECRET"

const (
	name = `[\w.-]+`
	// value is quoted, or ends where a list, a mapping or a quoted command would go on.
	value = `(\\"[^"\n]*\\"|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|(?:` + schemes + ` +)?[^\s"',\]}]+)`
)

var (
	noSecret = regexp.MustCompile(`(?i)^(|true|false|none|yes|no|[|>][+-]?|(--|\{|\[|\(\?|\$\{).*|[^&;]*\{\{.*)$`)

	assignments = []assignment{
		newAssignment(`(?i)([?&](`+name+`)=)`, `([^\s"'&,\]}]+)`),
		newAssignment(`(?im)^([ \t]*(`+name+`)(?::[ \t]+|[ \t]*=[ \t]*))`, `([^\s"'#](?:[^\s,}]|,\S| +[^\s#])*)`),
		newAssignment(`(?i)((`+name+`)(?:\\?["'])?[ \t]*[=:][ \t]*)`, value),
		newAssignment(`(?i)((--`+name+`)["']?(?:,\s*|\s+- +| +))`, value),
	}
	privateKey  = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----`)
	variableUse = regexp.MustCompile(`\{\{ *\$?\.Set\.(\w+) *\}\}`)
	blockHead   = regexp.MustCompile(`^( *)["']?([\w.-]+)["']?: +[|>][+-]?\s*$`)
)

// assignment is a way to give a name a value. Its groups are what comes before the value, the name
// in that, and the value, which only whole has.
type assignment struct{ head, whole *regexp.Regexp }

func newAssignment(head, value string) assignment {
	return assignment{regexp.MustCompile(head), regexp.MustCompile(head + value)}
}

// HideInYAML replaces the secrets of a file, and of the files and commands that it holds. Templates
// and references stay. A variable of a profile is a secret too if a template uses it as one.
func HideInYAML(text string) string {
	variables := Variables(text)
	return hideInYAML(text, func(name string) bool { return slices.Contains(variables, name) || namesSecret(name) })
}

// Variables lists the variables that a profile's templates use as secrets, whatever their names.
func Variables(text string) (names []string) {
	// Each use gets a value, which is gone afterwards if it stood in the place of a secret.
	left := hideInYAML(variableUse.ReplaceAllString(text, "used0${1}0"), namesSecret)
	uses := map[string]int{}
	for _, m := range variableUse.FindAllStringSubmatch(text, -1) {
		uses[m[1]]++
	}
	for name, count := range uses {
		if count > strings.Count(left, "used0"+name+"0") {
			names = append(names, name)
		}
	}
	return names
}

func hideInYAML(text string, isName func(string) bool) string {
	text = hideBlocks(privateKey.ReplaceAllString(text, Placeholder))
	for _, a := range assignments {
		text = replaced(text, assignedIn(text, a, isName), Placeholder)
	}
	var found []span
	for _, s := range (finder{}).inPlaces(text) {
		if s.value = withoutClosing(s.value); !noSecret.MatchString(s.value) && !strings.HasPrefix(s.value, Placeholder) {
			found = append(found, span{from: s.from, to: s.from + len(s.value)})
		}
	}
	return replaced(text, found, Placeholder)
}

// assignedIn finds the values that one form of assignment gives to the names of secrets.
func assignedIn(text string, a assignment, isName func(string) bool) (found []span) {
	for at := 0; ; {
		// Only a secret's value is read. A long one may hold thousands of names, each with the rest.
		head := a.head.FindStringSubmatchIndex(text[at:])
		if head == nil {
			return found
		}
		if !isName(text[at+head[4] : at+head[5]]) {
			at += head[5]
			continue
		}
		m := a.whole.FindStringSubmatchIndex(text[at:])
		if m == nil {
			return found
		}
		name, quoted := text[at+m[4]:at+m[5]], text[at+m[6]:at+m[7]]
		if !isName(name) || strings.HasSuffix(text[:at+m[4]], "://") { // that is a host with its port
			at += m[5] // its value may hold another assignment
			continue
		}
		bare := strings.Trim(quoted, `\"'`)
		from := at + m[6] + strings.Index(quoted, bare)
		to := from + len(bare)
		from += len(scheme.FindString(bare))
		if !noSecret.MatchString(text[from:to]) && !strings.HasPrefix(text[from:to], Placeholder) {
			found = append(found, span{from: from, to: to})
		}
		at += m[1]
	}
}

// hideBlocks replaces the block scalars whose keys name a secret.
func hideBlocks(text string) string {
	var out strings.Builder
	deeper := "" // begins each line of the block that is being skipped
	for line := range strings.Lines(text) {
		if deeper != "" && (strings.HasPrefix(line, deeper) || strings.TrimSpace(line) == "") {
			continue
		}
		out.WriteString(line)
		deeper = ""
		if m := blockHead.FindStringSubmatch(line); m != nil && namesSecret(m[2]) {
			deeper = m[1] + " "
			out.WriteString(deeper + " " + Placeholder + "\n")
		}
	}
	return out.String()
}
