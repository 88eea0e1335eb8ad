package secret

import (
	"encoding/json"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/internal/input/localfile"
)

// Set is the secrets of a command and its environment. It does not change, so it is safe for
// concurrent use. A nil Set knows no values, and hides what Hide does.
type Set struct {
	finder finder
	values []known
}

var assigned = regexp.MustCompile(`(?:\b(?:read|for) +(?:-r +)?(\w+)|(\w+)=)`)

// Find collects the secrets in the words of a command, in variables of the form NAME=VALUE, and in
// the texts of files by their paths.
func Find(words, environment []string, files ...map[string]string) *Set {
	s := &Set{finder: finder{variables: map[string]string{}, isToken: func(string) bool { return false }}}
	for _, m := range assigned.FindAllStringSubmatch(strings.Join(words, " "), -1) {
		s.finder.variables[m[1]+m[2]] = ""
	}
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		s.finder.variables[name] = value
	}
	f := s.finder
	f.refers = func(name string) { s.add(f.variables[name], "") }
	found := slices.Concat(f.inWords(words)...)
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		if namesSecret(name) && !isFile(value) {
			found = append(found, f.behind(name, value, 0, len(value))...)
		}
		found = append(found, f.inValue(value)...)
	}
	for _, texts := range files {
		for path, text := range texts {
			found = append(found, f.inFile(filepath.Base(path), text)...)
		}
	}
	for _, x := range found {
		s.add(x.value, x.user)
	}
	return s
}

// inFile finds values, and not their places.
func (f finder) inFile(name, text string) (found []span) {
	if namesSecret(name) {
		found = f.at(text, 0, len(text), "")
	}
	for _, key := range privateKey.FindAllString(text, -1) {
		found = append(found, span{value: key})
	}
	for line := range strings.Lines(text) {
		found = append(found, f.inValue(strings.TrimSpace(line))...)
	}
	return found
}

func isFile(path string) bool { return filepath.IsAbs(path) && localfile.Exists(path) }

// add remembers a secret, and what a program may make of it.
func (s *Set) add(value, user string) {
	value = strings.TrimSpace(value) // or its mask would take the end of a line
	if isFile(value) {               // it says where a secret is, and a run must keep its paths
		return
	}
	forms := []string{value}
	if plain, err := url.PathUnescape(value); err == nil {
		forms = append(forms, plain)
	}
	if plain, err := strconv.Unquote(`"` + value + `"`); err == nil {
		forms = append(forms, plain)
	}
	if next := nextSetting.FindStringIndex(value); next != nil { // as in --set password=…,home=…
		forms = append(forms, value[:next[0]])
	}
	if password, is := decodedLogin(value); is {
		forms = append(forms, password)
	}
	if m := login.FindStringSubmatch(value); m != nil && !strings.ContainsAny(value, " /{") { // key:secret
		forms = append(forms, m[1])
	}
	if !strings.ContainsAny(value, " \n") { // a shell or a URL's parser cuts it there, and complains of the rest
		forms = append(forms, strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune("@&;$", r) })...)
	}
	if strings.Contains(value, "\n") { // a log has a key line by line
		for line := range strings.Lines(value) {
			if line = strings.TrimSpace(line); distinctive(line) && !strings.HasPrefix(line, "-----") {
				forms = append(forms, line)
			}
		}
	}
	for _, form := range forms {
		switch {
		case slices.ContainsFunc(s.values, func(k known) bool { return k.value == form }):
		case len(form) >= shortest && !slices.Contains(wellKnown, form):
			s.values = append(s.values, newKnown(form))
		case user != "" && form == value && len(user+":"+form) >= shortest: // the pair is rare, even if the password is not
			k := newKnown(user + ":" + form)
			s.values = append(s.values, known{value: k.value, base64: k.base64, onlyEncoded: true})
		}
	}
}

// Sparing returns a Set that leaves these names whole, and the values that isToken accepts. A
// secret that is part of a name is then hidden only where it is given as a secret.
func (s *Set) Sparing(names []string, isToken func(value string) bool) *Set {
	spared := &Set{finder: s.finder}
	spared.finder.isToken = isToken
	for _, k := range s.values {
		k.onlyEncoded = k.onlyEncoded || slices.ContainsFunc(names, func(name string) bool { return len(k.in(name)) > 0 })
		spared.values = append(spared.values, k)
	}
	return spared
}

func (s *Set) byValue(text string) (found []span) {
	if s.Empty() {
		return nil
	}
	for _, k := range s.values {
		found = append(found, k.in(text)...)
	}
	return found
}

// rare finds the values that no word, number or name would hold by chance.
func (s *Set) rare(text string) (found []span) {
	if s.Empty() {
		return nil
	}
	for _, k := range s.values {
		if k.anywhere {
			found = append(found, k.in(text)...)
		}
	}
	return found
}

// Empty reports whether no value is known.
func (s *Set) Empty() bool { return s == nil || len(s.values) == 0 }

// HideRare is for a text that a program reads. It replaces only the rare ones among the known
// values, so a weak password cannot change the text's meaning.
func (s *Set) HideRare(text string) string { return replaced(text, s.rare(text), Mask) }

// HideKnown replaces the known values, and nothing that only looks like a secret. A line of JSON
// keeps its numbers, as it would be no JSON with a mask for one.
func (s *Set) HideKnown(text string) string {
	found := slices.DeleteFunc(s.byValue(text), func(x span) bool {
		isNumber := strings.Trim(text[x.from:x.to], "0123456789") == "" && strings.HasPrefix(text, "{")
		return isNumber && json.Valid([]byte(text)) && !json.Valid([]byte(replaced(text, []span{x}, Mask)))
	})
	return replaced(text, found, Mask)
}

// HideInMessage is Hide for a message of Soak's own, which may quote any input. It leaves the
// words of a sentence, as in "password: want one value", and examples, as in password=VALUE.
func (s *Set) HideInMessage(text string) string {
	text = s.HideKnown(text)
	found := slices.DeleteFunc(s.finder.inText(text), func(x span) bool {
		isWord := strings.HasSuffix(text[:x.from], " ") && !distinctive(x.value)
		return isWord || example.MatchString(x.value)
	})
	return replaced(text, found, Mask)
}

var example = regexp.MustCompile(`^([A-Z]+|…|\.\.\.)\W*$`)

// Hide replaces the known secrets, and what looks like another one.
func (s *Set) Hide(text string) string { return s.Excerpt(text, 0, len(text)) }

// Excerpt is Hide for text[from:to]. It leaves no part of a secret that the cut goes through.
func (s *Set) Excerpt(text string, from, to int) string {
	if s == nil {
		s = &Set{}
	}
	return masked(text, append(s.finder.inText(text), s.byValue(text)...), from, to)
}

// HideAll is Hide for the words of a command.
func (s *Set) HideAll(words []string) (hidden []string) {
	for i, found := range s.finder.inWords(words) {
		word := words[i]
		if !flagWord.MatchString(word) || !strings.HasPrefix(word, "--") || found != nil { // a flag's name stays
			word = masked(word, append(found, s.byValue(word)...), 0, len(word))
		}
		hidden = append(hidden, word)
	}
	return hidden
}
