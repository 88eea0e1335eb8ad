package configfile

import (
	"cmp"
	"regexp"
	"strings"
)

var (
	// assignment matches the start of a line of an env file or a shell script, or of one that was
	// copied from a Compose file.
	assignment = regexp.MustCompile(`^[ \t]*(?:(?:export|declare -x|-)[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*[=:][ \t]*`)
	passedOn   = regexp.MustCompile(`^\s*(KAFKA_\w+)\s*$`)
	comment    = regexp.MustCompile(`(^|\s)#.*`)
	// capitalName matches a name that may be shown. A line of a key has small letters too.
	capitalName = regexp.MustCompile(`^[A-Z][A-Z0-9_]*$`)
	// quoted matches a value in quotes, which may span lines.
	quoted   = regexp.MustCompile(`(?s)^(?:'[^']*'|"(?:[^"\\]|\\.)*")`)
	unescape = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\$`, `$$`, `\n`, "\n", "\\\n", "")
)

const envHint = "write one on each line, as KAFKA_MIN_INSYNC_REPLICAS=2; or: docker exec CONTAINER env > kafka.env"

// parseEnv reads an env file. It skips the other lines of a script, unless they hide a variable.
func parseEnv(path, text string, lookup lookupFunc) (variables, error) {
	vars := variables{}
	lookup = either(vars.lookup, lookup)
	for number, count := 1, 0; text != ""; number++ {
		line, rest, _ := strings.Cut(text, "\n")
		if m := assignment.FindStringSubmatch(line); m != nil {
			text, line = text[len(m[0]):], line[len(m[0]):]
			written := quoted.FindString(text)
			switch {
			case written != "":
				vars[m[1]] = unquote(written, lookup)
				line, rest, _ = strings.Cut(text[len(written):], "\n")
				if m[1] == "Environment" { // systemd quotes whole assignments
					line = written
				}
				number += strings.Count(written, "\n")
			case strings.HasPrefix(line, `"`), strings.HasPrefix(line, "'"):
				return nil, problemAt(path, number, "", "the quote of "+cmp.Or(capitalName.FindString(m[1]), "a value")+" is not closed")
			default:
				vars[m[1]] = interpolate(strings.TrimSpace(comment.ReplaceAllString(line, "")), lookup)
			}
			count++
		} else if m := passedOn.FindStringSubmatch(line); m != nil {
			vars[m[1]], line = interpolate("$"+m[1], lookup), ""
		}
		if hasVariable.MatchString(line) {
			return nil, problemAt(path, number, envHint, "a KAFKA_* variable stands inside other text, such as a command, a Dockerfile or a unit file")
		}
		if count > mostSettings {
			return nil, problem(path, "", "this is no file of settings: it has more than %d variables", mostSettings)
		}
		text = rest
	}
	return vars.inFile(path), nil
}

func unquote(written string, lookup lookupFunc) value {
	inner := written[1 : len(written)-1]
	if written[0] == '\'' {
		return value{text: inner}
	}
	return interpolate(unescape.Replace(inner), lookup)
}
