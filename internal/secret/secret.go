// Package secret finds passwords by their names, so that run folders can be shared. It cannot find
// one that stands alone.
package secret

import (
	"regexp"
	"strings"
)

// Mask stands for a secret in a command or a log.
const Mask = "***"

const secretName = `[\w.-]*(?:password|passwd|secret|api[_.-]?key|access[_.-]?key|[_.-]token)[\w.-]*`

var (
	secrets = []*regexp.Regexp{
		regexp.MustCompile(`(://[^/:@\s]*:)[^@\s]+(@)`),
		regexp.MustCompile(`(?i)(` + secretName + `["']?\s?[=:]\s?["']?|--` + secretName + ` +|\bBearer +)[^\s"'&;{$][^\s"'&;]*()`),
	}
	secretFlag = regexp.MustCompile(`(?i)^--` + secretName + `$`)
	suspicious = []string{"://", "passw", "secret", "key", "token", "bearer"}
)

// Hide replaces what looks like a password: in a URL, or behind a name that says so.
func Hide(text string) string {
	lower := strings.ToLower(text)
	for _, word := range suspicious { // the patterns are slow
		if strings.Contains(lower, word) {
			for _, s := range secrets {
				text = s.ReplaceAllString(text, "${1}"+Mask+"${2}")
			}
			break
		}
	}
	return text
}

// HideAll is Hide for the words of a command.
func HideAll(words []string) (hidden []string) {
	for i, w := range words {
		if i > 0 && secretFlag.MatchString(words[i-1]) {
			w = Mask
		}
		hidden = append(hidden, Hide(w))
	}
	return hidden
}
