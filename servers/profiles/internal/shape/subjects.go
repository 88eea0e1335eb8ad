package shape

import (
	"cmp"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
)

// This file finds the subject of a certificate that Kafka takes for a given principal.

var (
	ruleText  = regexp.MustCompile(`DEFAULT|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)`)
	reference = regexp.MustCompile(`\$(\d)`)
	namePart  = regexp.MustCompile(`^([A-Z]+|[\d.]+)=((?:\\.|[^\\,+])+)(?:,|$)`)
	escape    = regexp.MustCompile(`\\(.)`)
)

// rule is one of ssl.principal.mapping.rules.
type rule struct {
	pattern            *regexp.Regexp
	replacement, cases string
}

type rules []rule

// parseRules stops at a pattern that only Java can read.
func parseRules(text string) (all rules) {
	for _, m := range ruleText.FindAllStringSubmatch(cmp.Or(text, "DEFAULT"), -1) {
		if m[0] == "DEFAULT" {
			m[1], m[2] = "(.*)", "$1"
		}
		pattern, err := regexp.Compile("^(?:" + m[1] + ")$")
		if err != nil {
			break
		}
		all = append(all, rule{pattern, m[2], m[3]})
	}
	return all
}

// apply gives the principal of a subject; "" if no rule takes it.
func (all rules) apply(subject string) string {
	for _, r := range all {
		if !r.pattern.MatchString(subject) {
			continue
		}
		name := r.pattern.ReplaceAllString(subject, reference.ReplaceAllString(r.replacement, "$${$1}"))
		return map[string]string{"": name, "L": strings.ToLower(name), "U": strings.ToUpper(name)}[r.cases]
	}
	return ""
}

// subjectOf is a subject for the first of the principals that can have one; "" if none can.
func subjectOf(text string, principals []string) string {
	const most = 50 // of rules and of principals, as the work is their product
	all := parseRules(text)
	for _, name := range principals[:min(most, len(principals))] {
		guesses := []string{name, "CN=" + name}
		for _, r := range all[:min(most, len(all))] {
			guess := r.example(name)
			guesses = append(guesses, guess, guess+"x", guess+"O=x")
		}
		for _, guess := range guesses {
			if encodeSubject(guess) != nil && all.apply(guess) == name {
				return guess
			}
		}
	}
	return ""
}

// example is a short text after the rule's pattern, with the name in the group that the rule keeps.
func (r rule) example(name string) string {
	kept, _ := strconv.Atoi(strings.TrimPrefix(reference.FindString(r.replacement), "$")) // 0 is no group
	var write func(*syntax.Regexp) string
	write = func(re *syntax.Regexp) (text string) {
		switch re.Op {
		case syntax.OpLiteral:
			return string(re.Rune)
		case syntax.OpCapture:
			if re.Cap == kept {
				return name
			}
			return cmp.Or(write(re.Sub[0]), "x")
		case syntax.OpAlternate, syntax.OpPlus:
			return write(re.Sub[0])
		case syntax.OpAnyChar, syntax.OpAnyCharNotNL, syntax.OpCharClass:
			return "x"
		case syntax.OpConcat:
			for _, sub := range re.Sub {
				text += write(sub)
			}
		}
		return text
	}
	tree, _ := syntax.Parse(r.pattern.String(), syntax.Perl) // it has compiled
	return strings.ReplaceAll(write(tree), "=,", "=x,")
}

// attributes are by the names that Java prints.
var attributes = map[string]asn1.ObjectIdentifier{
	"CN": {2, 5, 4, 3}, "C": {2, 5, 4, 6}, "L": {2, 5, 4, 7}, "ST": {2, 5, 4, 8}, "STREET": {2, 5, 4, 9}, "O": {2, 5, 4, 10}, "OU": {2, 5, 4, 11},
	"UID": {0, 9, 2342, 19200300, 100, 1, 1}, "DC": {0, 9, 2342, 19200300, 100, 1, 25},
	"2.5.4.5": {2, 5, 4, 5}, "1.2.840.113549.1.9.1": {1, 2, 840, 113549, 1, 9, 1}, // serial number and e-mail
}

// encodeSubject is nil for a text that Java never makes of a subject, as with a space after
// a comma. No real certificate matches such a super user either.
func encodeSubject(text string) []byte {
	var name pkix.RDNSequence
	for rest := text; rest != ""; {
		m := namePart.FindStringSubmatch(rest)
		if m == nil || attributes[m[1]] == nil || strings.HasSuffix(rest, ",") {
			return nil
		}
		part := pkix.AttributeTypeAndValue{Type: attributes[m[1]], Value: escape.ReplaceAllString(m[2], "$1")}
		if raw, err := hex.DecodeString(m[2][1:]); m[2][0] == '#' && err == nil {
			part.Value = asn1.RawValue{FullBytes: raw}
		}
		name, rest = slices.Insert(name, 0, pkix.RelativeDistinguishedNameSET{part}), rest[len(m[0]):]
	}
	encoded, err := asn1.Marshal(name)
	if err != nil || name == nil {
		return nil
	}
	return encoded
}
