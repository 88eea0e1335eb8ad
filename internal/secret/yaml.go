package secret

import (
	"maps"
	"regexp"
	"strings"
)

// Placeholder stands for a secret in YAML, which would read Mask as an alias.
const Placeholder = "SOAK-HID-THIS-SECRET"

const (
	name = `[\w.-]*(?:passw|passphrase|secret|credential|token(?:\b|_)|(?:api|access|private|master|licen[sc]e)[_.-]?key|(?:\b|_)(?:pass|pwd)\b)[\w.-]*`
	// value is quoted, or ends where a list, a mapping or a quoted command would go on.
	value = `(\\"[^"\n]*\\"|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|[^\s"',\]}]+)`
)

var (
	named = regexp.MustCompile(`(?i)^` + name + `$`)
	// about ends the name of a setting that only says how a secret is used.
	about    = regexp.MustCompile(`(?i)[_.-](ms|secs?|seconds|ttl|timeout|enabled?|file|path|dir|type|class|source|provider)$`)
	noSecret = regexp.MustCompile(`(?i)^(|true|false|none|yes|no|[|>][+-]?|(--|\{|\[|\(\?|\$\{).*|[^&;]*\{\{.*)$`)

	// Each has the groups: what comes before the value, the name in that, and the value.
	assignments = []*regexp.Regexp{
		regexp.MustCompile(`(?i)([?&](` + name + `)=)([^\s"'&,\]}]+)`),
		regexp.MustCompile(`(?im)^([ \t]*(` + name + `)(?::[ \t]+|[ \t]*=[ \t]*))([^\s"'#](?:[^\s,}]|,\S| +[^\s#])*)`),
		regexp.MustCompile(`(?i)((` + name + `)["']?[ \t]*[=:][ \t]*)` + value),
		regexp.MustCompile(`(?i)((--` + name + `)["']?(?:,\s*|\s+- +| +))` + value),
		regexp.MustCompile(`((Authorization)\W+(?:Bearer|Basic) +)([^\s"']+)`),
		regexp.MustCompile(`(()://[^/:@\s]*:)([^@\s]+)@`),
	}
	privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----`)
	blockHead  = regexp.MustCompile(`^( *)["']?([\w.-]+)["']?: +[|>][+-]?\s*$`)
)

// Is reports whether a setting is a secret, or holds one.
func Is(key, text string) bool {
	return isName(key) && !noSecret.MatchString(text) || HideInYAML(text) != text
}

// HideValues returns a copy with Mask for each secret.
func HideValues(values map[string]string) map[string]string {
	values = maps.Clone(values)
	for key, text := range values {
		if Is(key, text) {
			values[key] = Mask
		}
	}
	return values
}

func isName(key string) bool { return named.MatchString(key) && !about.MatchString(key) }

// HideInYAML replaces the secrets of a file, and of the files and commands that it holds. Templates
// and references stay.
func HideInYAML(text string) string {
	text = hideBlocks(privateKey.ReplaceAllString(text, Placeholder))
	for _, a := range assignments {
		text = a.ReplaceAllStringFunc(text, func(match string) string {
			m := a.FindStringSubmatch(match)
			bare := strings.Trim(m[3], `\"'`)
			if about.MatchString(m[2]) || noSecret.MatchString(bare) || strings.HasPrefix(bare, Placeholder) {
				return match
			}
			return m[1] + strings.Replace(match[len(m[1]):], bare, Placeholder, 1)
		})
	}
	return text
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
		if m := blockHead.FindStringSubmatch(line); m != nil && isName(m[2]) {
			deeper = m[1] + " "
			out.WriteString(deeper + " " + Placeholder + "\n")
		}
	}
	return out.String()
}
