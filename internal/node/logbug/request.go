package logbug

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/node/logline"
)

var (
	// nameWord is one word of a name in any style: ShareFetch, SHARE_FETCH or share-fetch.
	nameWord = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)
	// backgroundFrame is in the stack of Kafka's fetchers and cleaners. They serve no client, although
	// their methods are named after requests.
	backgroundFrame = regexp.MustCompile(`\.ShutdownableThread\.run\(`)
	// controllerFault is what Kafka logs when its active controller gives up.
	controllerFault = regexp.MustCompile(`Encountered (?:[a-z]+ )*controller fault: |Renouncing leadership`)
)

// requestNames has kmsg's name of each request, by that name in lower case.
var requestNames = sync.OnceValue(func() map[string]string {
	names := map[string]string{}
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		if key.Request() != nil {
			names[strings.ToLower(key.Name())] = key.Name()
		}
	}
	return names
})

// Request is the first request that the entry names, in its message or in its stack trace. It is ""
// if there is none. The name is only a hint, as an entry may use such a word in another sense.
func (e Entry) Request() string {
	const mostWords = 5
	lines := e.unpacked().Lines
	if slices.ContainsFunc(lines, backgroundFrame.MatchString) {
		return ""
	}
	for _, line := range lines {
		words := nameWord.FindAllString(line, -1)
		for first := range words {
			for end := min(first+mostWords, len(words)); end > first; end-- {
				name := requestNames()[strings.ToLower(strings.Join(words[first:end], ""))]
				isCalledRequest := end < len(words) && words[end] == "Request"
				isCommonWord := name == kmsg.Metadata.Name() && !isCalledRequest // most entries use it
				if name != "" && !isCommonWord {
					return name
				}
			}
		}
	}
	return ""
}

// RequestFailure returns the root exception of a logged error that names a request, unless it has
// no place in the code or an outside cause. It need not be a bug: the request may be invalid.
func (e Entry) RequestFailure() (Bug, bool) {
	e = e.unpacked()
	chain := exceptionsOf(e.Lines)
	message := Entry{Lines: e.Lines[:1]}
	if e.Level != logline.Error || len(chain) == 0 || message.Request() == "" {
		return Bug{}, false
	}
	cause := chain[len(chain)-1]
	found := cause.bug(e)
	return found, found.Place != "" && !outsideCause.MatchString(cause.class)
}

// FaultsController reports whether the error has made the active controller resign.
func (e Entry) FaultsController() bool { return controllerFault.MatchString(e.Lines[0]) }
