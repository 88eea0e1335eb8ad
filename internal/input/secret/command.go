package secret

import (
	"path/filepath"
	"regexp"
	"strings"
)

// passwordFlags are short flags that take a password in these programs only. A flag that ends in a
// space takes it as the next word too. Containers are listed for their -u, which takes user:group.
var passwordFlags = map[string]string{
	"mysql": "-p", "mysqldump": "-p", "mysqladmin": "-p", "mysqlsh": "-p", "mariadb": "-p", "mariadb-dump": "-p",
	"mongo": "-p ", "mongosh": "-p ", "mongoexport": "-p ", "cqlsh": "-p ", "sshpass": "-p ",
	"redis-cli": "-a ", "valkey-cli": "-a ", "sqlcmd": "-P ",
	"curl": "", "ssh": "", "docker": "", "podman": "", "nerdctl": "",
}

var (
	flagWord = regexp.MustCompile(`^--?[\w.-]+$`)
	// scriptFlag takes a shell command: those of soak app, and the -c of a shell.
	scriptFlag = regexp.MustCompile(`^(?:--(?:read|write|kill)|-[a-z]{0,3}c)$`)
	loginFlag  = regexp.MustCompile(`^(?:-u|--user|--proxy-user)$`)
	ports      = regexp.MustCompile(`^[\d.]+(:\d+)+$`)
	setting    = regexp.MustCompile(`^([\w.-]+)(?:=|: )`)
	// furtherSetting ends a value in a connection string.
	furtherSetting = regexp.MustCompile(`[; ] *[A-Za-z][\w.]+( \w+)?=|;$`)
)

// inWords finds the secrets in each word of a command. Unlike in a text, it is known where a value
// ends.
func (f finder) inWords(words []string) [][]span {
	found, program := make([][]span, len(words)), ""
	for i, word := range words {
		flag, from := "", 0
		short, apart := strings.CutSuffix(passwordFlags[program], " ")
		switch name, _, joined := strings.Cut(word, "="); {
		case short != "" && strings.HasPrefix(word, short) && word != short, program == "curl" && len(word) > 2 && word[:2] == "-u":
			flag, from = word[:2], 2
		case i > 0 && flagWord.MatchString(words[i-1]) && namesSecret(words[i-1]) && !nextOption.MatchString(word):
			flag = words[i-1]
		case joined && flagWord.MatchString(name):
			flag, from = name, len(name)+1
		case i > 0 && flagWord.MatchString(words[i-1]) && !nextOption.MatchString(word):
			flag = words[i-1]
		}
		value := word[from:]
		user, password, _ := strings.Cut(value, ":")
		switch container := program == "docker" || program == "podman" || program == "nerdctl"; {
		case namesSecret(flag), flag != "" && flag == short && (apart || from > 0) && !ports.MatchString(value):
			found[i] = f.behind(flag, word, from, len(word))
		case loginFlag.MatchString(flag) && !container && password != "" && !strings.HasPrefix(password, "//") && !noValue.MatchString(value):
			found[i] = f.at(word, len(word)-len(password), len(word), user)
		case scriptFlag.MatchString(flag):
			found[i] = shifted(f.inScript(value), from)
		default:
			found[i] = shifted(f.inValue(value), from)
		}
		if _, known := passwordFlags[filepath.Base(word)]; known {
			program = filepath.Base(word)
		}
	}
	return found
}

func shifted(spans []span, by int) []span {
	for i := range spans {
		spans[i].from += by
		spans[i].to += by
	}
	return spans
}

// inValue finds the secrets of one argument or variable: a setting, a URL, or another command.
func (f finder) inValue(text string) []span {
	if m := setting.FindStringSubmatch(text); m != nil && namesSecret(m[1]) && !quotedValue.MatchString(text[len(m[0]):]) {
		from, to := len(m[0]), len(text)
		if next := furtherSetting.FindStringIndex(text[from:]); next != nil {
			to = from + next[0]
		}
		if found := f.behind(m[1], text, from, to); found != nil {
			if first, _, more := strings.Cut(found[0].value, " "); more { // it may be a command after all
				found = append(found, f.at(text, found[0].from, found[0].from+len(first), "")...)
			}
			return append(found, shifted(f.inValue(text[to:]), to)...)
		}
	}
	found := f.inText(text)
	if commands := split(text); len(commands) > 1 || len(commands) == 1 && len(commands[0]) > 1 {
		found = append(found, f.inScript(text)...)
	}
	return found
}

// inScript finds the secrets of a shell command.
func (f finder) inScript(script string) (found []span) {
	commands := split(script)
	if len(commands) != 1 || len(commands[0]) != 1 || len(commands[0][0].text) != len(script) {
		found = f.inText(script) // the -c of another program takes JSON or SQL
	}
	for _, command := range commands {
		var words []string
		for _, w := range command {
			words = append(words, string(w.text))
		}
		for i, spans := range f.inWords(words) {
			for _, s := range spans {
				s.from, s.to = command[i].at[s.from], command[i].at[s.to-1]+1
				found = append(found, s)
			}
		}
	}
	return found
}

// shellWord is a word without its quotes, and the place of each of its bytes in the script.
type shellWord struct {
	text []byte
	at   []int
}

// split parts a script into commands and words, about as a shell does. It expands nothing.
func split(script string) (commands [][]shellWord) {
	var (
		command []shellWord
		word    shellWord
		quote   byte
	)
	end := func(ofCommand bool) {
		if word.text != nil {
			command, word = append(command, word), shellWord{}
		}
		if ofCommand && command != nil {
			commands, command = append(commands, command), nil
		}
	}
	for i := 0; i < len(script); i++ {
		c, last := script[i], i == len(script)-1
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote == 0 && strings.IndexByte(" \t<>", c) >= 0:
			end(false)
		// An & within a word is more likely part of a password than the end of a command.
		case quote == 0 && (strings.IndexByte(";|\n", c) >= 0 || c == '&' && (last || word.text == nil || !isAlphanumeric(script[i+1]))):
			end(true)
		default:
			if c == '\\' && !last && (quote == 0 || quote == '"' && strings.IndexByte("\"\\$`", script[i+1]) >= 0) {
				i++
			}
			word.text, word.at = append(word.text, script[i]), append(word.at, i)
		}
	}
	end(true)
	return commands
}
