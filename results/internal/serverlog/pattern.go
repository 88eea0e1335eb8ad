package serverlog

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// maxPattern bounds a pattern, in bytes. What tells messages apart stands at their beginning.
const maxPattern = 200

var (
	// word includes the signs within names, addresses and paths, but not those that end a clause.
	word = regexp.MustCompile(`[\w/$@+-]+(?:[.:]+[\w/$@+-]+)*`)
	// series is a list of things that vary, whose length varies too.
	series = regexp.MustCompile(`\*(?:[ ,;:=>]+\*)+`)
	// arguments are those of a call, which a release may add or drop: createTopics(17).
	arguments = regexp.MustCompile(`\b\(\*\)`)
	// errorName is NOT_LEADER_OR_FOLLOWER or TimeoutException.
	errorName = regexp.MustCompile(`\b(?:[A-Z]+(?:_[A-Z]+)+|[A-Z]\w+Exception)\b`)
	// component names the part of a server that speaks: [ReplicaFetcher replicaId=1].
	component = regexp.MustCompile(`^[A-Z][A-Za-z]* `)
	// qualified is a class with its package.
	qualified = regexp.MustCompile(`^(?:[a-z]+\.){2,}([A-Z][\w$]*)$`)
)

// Pattern is the same for messages that are near-copies of each other.
func Pattern(message string) string { return pattern(message, nil) }

// pattern is a message with * for ids, numbers, addresses, paths, times and the names of topics.
func pattern(message string, topics map[string]bool) string {
	message = foldFields(message)
	var b strings.Builder
	end, before := 0, ""
	for _, at := range word.FindAllStringIndex(message, -1) {
		gap, w := message[end:at[0]], message[at[0]:at[1]]
		// A topic may be called "logs", which is an ordinary word within a sentence.
		named := topics[w] && (gap != " " || before == "*" || strings.HasPrefix(strings.ToLower(before), "topic"))
		if named || varies(w) {
			w = "*"
		}
		w = qualified.ReplaceAllString(w, "$1")
		b.WriteString(gap + w)
		end, before = at[1], w
	}
	b.WriteString(message[end:])
	text := series.ReplaceAllString(strings.Join(strings.Fields(b.String()), " "), "*")
	return printable([]byte(arguments.ReplaceAllString(text, "")), maxPattern)
}

// uuidLength is that of Kafka's ids, in base64. One in forty has no digit.
const uuidLength = 22

// varies reports whether a word is a number, an id, an address, a path or an internal topic.
func varies(w string) bool {
	if strings.ContainsAny(w, "0123456789") || len(w) > 1 && w[0] == '/' || strings.HasPrefix(w, "__") {
		return true
	}
	capitals, small := 0, 0
	for _, r := range w {
		if r >= 'A' && r <= 'Z' {
			capitals++
		} else if r >= 'a' && r <= 'z' {
			small++
		}
	}
	return len(w) == uuidLength && capitals > uuidLength/4 && small > 0 // too many for a class
}

// foldFields shortens brackets that list fields, such as a whole request. Their content differs
// each time. Only the name of a component and the names of errors stay.
func foldFields(message string) string {
	var b strings.Builder
	for {
		open := strings.IndexAny(message, "([{")
		if open < 0 {
			return b.String() + message
		}
		end := closing(message, open)
		inner := message[open+1 : end]
		if strings.Contains(inner, "=") {
			names := errorName.FindAllString(inner, -1)
			slices.Sort(names)
			inner = strings.TrimSpace(component.FindString(inner) + strings.Join(slices.Compact(names), " "))
			inner = cmp.Or(inner, "*")
		}
		b.WriteString(message[:open+1] + inner)
		message = message[end:]
	}
}

// closing is the index of the bracket that closes the one at open, or the text's length.
func closing(text string, open int) int {
	depth := 0
	for i := open; i < len(text); i++ {
		switch text[i] {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return len(text)
}
