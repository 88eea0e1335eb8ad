package secret

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
)

// places are where a password stands without a name. Each pattern has two groups: the user and the
// password. It is tried only on a text with its hint, as patterns are slow.
var places = []struct {
	hint    string
	pattern *regexp.Regexp
}{
	{"@", regexp.MustCompile(`:\\?/\\?/([^/:\s"']*):([^@\s"]+(?:@[^@/?\s"',]*)*)@`)},
	{"@", regexp.MustCompile(`://()([\w-]{20,})@`)},
	{"@", regexp.MustCompile(`(?:^|[\s="'(\[])([\w.-]+):([^\s"'/\\][^\s"']*)@(?:tcp\d?\(|unix\(|/|\{\w+\}|[\w.-]+:\d{2,5}\b)`)},
	{"oracle:", regexp.MustCompile(`oracle:\w+:(\w+)/([^\s@]+)@`)},
	{"bearer ", regexp.MustCompile(`(?i)\bBearer +()([^\s"'\\,;\]]+)`)},
	{"loginmodule", regexp.MustCompile(`\buser_([\w.-]+)=\\*"([^"\\]+)`)},
	{"mysql", regexp.MustCompile(`\bmysql\w* (?:[^|;&]* )?-p()([^\s"']+)`)},
	{"curl ", regexp.MustCompile(`\bcurl (?:[^|;&]* )?(?:-u|--user) ["']?([^\s:"']*):([^\s"']+)`)},
}

var (
	// portAndPath is no password, although an @ follows: http://host:80/to/me@example.org
	portAndPath = regexp.MustCompile(`^(\d{2,5}|\{\w+\})[/?,]`)
	basic       = regexp.MustCompile(`\bBasic +([A-Za-z0-9+/]{4,}=*)`)

	nameHints = []string{"pass", "pw", "secret", "key", "token", "credential", "auth", "info", "licen"}
	// separator follows a name in settings and JSON, and afterFlag in a printed list of arguments.
	separator = regexp.MustCompile(`^\\*["']?[ \t]?(=>|[=:])[ \t]?`)
	afterFlag = regexp.MustCompile(`^(?:\\*["'])?(?:, *| +)`)
	// A bare value goes on behind & and ; unless another setting or command begins there.
	quotedValue = regexp.MustCompile(`^(?:\\+"(.*?)(?:\\+"|$)|"((?:[^"\\]|\\.)*)|'([^']*))`)
	bareValue   = regexp.MustCompile(`^(?:\{[^{}"]*;[^{}"]*\}|(?:` + schemes + ` +)?[^\s"']+)`)
	nextSetting = regexp.MustCompile(`[&;,][A-Za-z][\w.-]+=|&&|[&;,\\]+$`)
	nextOption  = regexp.MustCompile(`^--|^-\w$`)
)

// inPlaces finds the passwords that stand without a name.
func (f finder) inPlaces(text string) (found []span) {
	lower := strings.ToLower(text)
	for _, p := range places {
		if !strings.Contains(lower, p.hint) {
			continue
		}
		for _, m := range p.pattern.FindAllStringSubmatchIndex(text, -1) {
			if text[m[2]:m[3]] != "jdbc" && !portAndPath.MatchString(text[m[4]:m[5]]) {
				found = append(found, f.at(text, m[4], m[5], text[m[2]:m[3]])...)
			}
		}
	}
	if strings.Contains(text, "Basic ") {
		for _, m := range basic.FindAllStringSubmatchIndex(text, -1) {
			if _, is := decodedLogin(text[m[2]:m[3]]); is {
				found = append(found, f.at(text, m[2], m[3], "")...)
			}
		}
	}
	return found
}

// inText finds the secrets of a text whose syntax is unknown, such as a line of a log.
func (f finder) inText(text string) []span {
	found := f.inPlaces(text)
	for from, to := 0, 0; from < len(text); from = to + 1 {
		for to = from; to < len(text) && inName(text[to]); {
			to++
		}
		if hinted(text[from:to]) {
			found = append(found, f.afterName(text, from, to)...)
		}
	}
	return found
}

func isAlphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}

func inName(c byte) bool { return isAlphanumeric(c) || c == '_' || c == '.' || c == '-' }

func hinted(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(nameHints, func(hint string) bool { return strings.Contains(name, hint) })
}

// afterName finds the value of the name text[start:end], if that names a secret.
func (f finder) afterName(text string, start, end int) []span {
	name, between := text[start:end], separator.FindString(text[end:])
	isFlag := between == "" && name[0] == '-'
	if isFlag {
		between = afterFlag.FindString(text[end:])
	}
	if between == "" || !namesSecret(name) || f.isToken == nil && strings.EqualFold(name, "token") {
		return nil
	}
	if strings.HasPrefix(text[end:], "::") || strings.HasSuffix(text[:start], "://") || strings.HasSuffix(text[:start], "${") {
		return nil // a cast, a host with its port, or a variable with its default
	}
	from := end + len(between)
	if m := quotedValue.FindStringSubmatchIndex(text[from:]); m != nil {
		group := 2 + slices.IndexFunc(m[2:], func(at int) bool { return at >= 0 })
		if isFlag && nextOption.MatchString(text[from+m[group]:from+m[group+1]]) {
			return nil
		}
		return f.behind(name, text, from+m[group], from+m[group+1])
	}
	value := bareValue.FindString(text[from:])
	if next := nextSetting.FindStringIndex(value); next != nil {
		value = value[:next[0]]
	}
	value = withoutClosing(value)
	switch {
	case value == "{" || value == "[" || value == "[{", isFlag && nextOption.MatchString(value):
		return nil
	case everyday(name) && !isFlag && between != "=" && !distinctive(value): // "first pass: done"
		return nil
	}
	return f.behind(name, text, from, from+len(value))
}

// withoutClosing takes off the brackets that were opened before the value.
func withoutClosing(value string) string {
	for value != "" {
		i := strings.IndexByte(")]}", value[len(value)-1])
		if i < 0 || strings.Contains(value, "([{"[i:i+1]) {
			break
		}
		value = value[:len(value)-1]
	}
	return value
}

var login = regexp.MustCompile(`^[ -9;-~]*:([ -~]+)$`)

// decodedLogin is the password in the base64 of user:password.
func decodedLogin(text string) (password string, is bool) {
	data, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
	if m := login.FindSubmatch(data); err == nil && m != nil {
		return string(m[1]), true
	}
	return "", false
}
