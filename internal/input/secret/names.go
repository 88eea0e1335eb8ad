package secret

import (
	"regexp"
	"strings"

	"soak/internal/text/nearest"
)

// stems are in the names of secrets, wherever they stand.
const stems = `passw|pass[_.-]?phrase|secret|credential|` +
	`(api|access|private|master|licen[sc]e|account|signing|encryption|keystore)[_.-]?key`

var (
	secretWord = regexp.MustCompile(`(?i)` + stems + `|licen[sc]e$|token$|(^|[_.-])token[_.-]|authorization$|user[_.-]info$|rediscli_auth|` +
		`(^|[_.-]|db|pg|sql|user|admin|root|ssh|store|key)(pass|pwd|pw)$`)
	// loginWord also matches the settings that go with a secret, such as the place of a key store.
	// --config leaves such settings out, so a wider pattern would take settings from users' servers.
	loginWord = regexp.MustCompile(`(?i)passw|passphrase|secret|jaas|credential|(private|api|access|master)[._-]?key|auth[._-]?token|` +
		`keystore|truststore|license|user[._-]info|(^|[._-])(token|key|pass|pwd|auth)$`)
	// about ends the name of a setting that only says how a secret is used.
	about = regexp.MustCompile(`(?i)[_.-](ms|secs?|seconds|ttl|timeout|enabled?|file|path|dir|type|class|source|provider)$`)
	// besideSecret matches switches, and names that say where a secret is or what became of it.
	besideSecret = regexp.MustCompile(`(?i)^-*(no|ask|use|skip|with|prompt|accept)[_-]|token[_.-]?(endpoint|ur[li])|` +
		`(name|topic|stdin|env|location|length|count|policy|encryption|exception|error|file|path)$`)

	// noValue matches switches, addresses, files, columns, templates and the placeholders of soak app.
	noValue = regexp.MustCompile(`^(?i:|true|false|none|null|nil|yes|no|\*+|\[hidden\]?|<\w+>|` + Placeholder + `)$|` +
		`^[\w./~-]+\.(json|pem|key|p12|jks|ya?ml|properties|txt)$|^/run/secrets/|^(\w*\.)?token$|` +
		`^(localhost|[\w-]+(\.[\w-]+)+):\d{2,5}$|^\{[a-z][\w.:-]*\}$|^\{\{|\{(token|uuid)\}`)
	reference = regexp.MustCompile("^(?:\\$\\{(?:env:)?(\\w*)|\\$([A-Za-z_]\\w*)|\\$\\(|\\$\\d$|`)")
)

func namesSecret(name string) bool {
	return secretWord.MatchString(name) && !about.MatchString(name) && !besideSecret.MatchString(name)
}

// Concerns reports whether a name is a secret's, or belongs to one as password.file does.
func Concerns(name string) bool { return namesSecret(name) || loginWord.MatchString(name) }

// everyday reports whether a secret's name is also a word of ordinary sentences.
func everyday(name string) bool {
	return strings.EqualFold(name, "token") || strings.EqualFold(name, "pass")
}

// finder tells secrets from what stands in their place.
type finder struct {
	variables map[string]string       // that a command can refer to
	refers    func(variable string)   // is called for one that stands for a secret; may be nil
	isToken   func(value string) bool // of a record; nil: any value named "token" may be one
}

func (f finder) isSecret(value string) bool {
	if noValue.MatchString(value) || f.isToken != nil && f.isToken(value) {
		return false
	}
	m := reference.FindStringSubmatch(value)
	if m == nil {
		return true
	}
	// A password may begin with a dollar sign too, as $ecret does.
	if _, set := f.variables[m[2]]; m[2] != "" && !set && !secretWord.MatchString(m[2]) {
		return true
	}
	if f.refers != nil {
		f.refers(m[1] + m[2])
	}
	return false
}

// at is the span text[from:to], or nothing if that is no secret.
func (f finder) at(text string, from, to int, user string) []span {
	if !f.isSecret(text[from:to]) {
		return nil
	}
	return []span{{from, to, text[from:to], user}}
}

// schemes stand before the credentials in an Authorization header.
const schemes = `\[?(?i:Basic|Bearer|Token|ApiKey|Negotiate)`

var (
	scheme = regexp.MustCompile(`^` + schemes + `(?: +|$)`)
	// inPattern begins a regular expression, as in grep 'token=[a-z]*'.
	inPattern = regexp.MustCompile(`^(?:[\[(\\]|\.[*+]|//)`)
)

// behind is at for the value of a secret's name.
func (f finder) behind(name, text string, from, to int) []span {
	if strings.HasSuffix(name, "PWD") && len(name) <= len("OLDPWD") && strings.HasPrefix(text[from:to], "/") {
		return nil // the shell's working directory
	}
	if everyday(name) && inPattern.MatchString(text[from:to]) {
		return nil
	}
	from += len(scheme.FindString(text[from:to]))
	return f.at(text, from, to, "")
}

var runsOn = regexp.MustCompile(`(?i)[a-z]\.(pass?w[a-z]?rd|passphrase|secret|(keystore|master|secret)\.key)([^.s_-]|s[^./\\])|jaas\.config[^.]`)

// RunsOn reports whether a text has a secret's name and goes on behind it. That is what a lost
// separator or line end leaves, as in "ssl.key.passwordhunter2".
func RunsOn(text string) bool { return runsOn.MatchString(text) }

// Resembles reports whether a name has a misspelt word for a secret, as "db.pasword" has.
func Resembles(name string) bool {
	const lettersPerEdit = 3
	for _, word := range alphanumerics.FindAllString(strings.ToLower(name), -1) {
		near := nearest.Within(word, []string{"password", "passphrase", "secret"}, min(2, len(word)/lettersPerEdit))
		if near != "" && !about.MatchString(name) && !besideSecret.MatchString(name) {
			return true
		}
	}
	return false
}
