package families

import (
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// An odd request may spoil its object, so that ordinary requests then fail on it. Ordinary clients
// would not meet such a failure. This file finds the odd requests that may be to blame.

// requestOn is a kind of request for one object.
type requestOn struct {
	key    int16
	object string
}

func kindAndObject(r *sentRequest) requestOn { return requestOn{r.req.Key(), ObjectOf(r.req)} }

// cleared counts how many odd changes an object had when a kind of request last worked on it. Those
// are not to blame if it fails later.
type cleared map[requestOn]int

// noteSuccess records that a request was accepted. The odd changes (requests with unusual values)
// of its object so far have thus not broken this kind of request, and are cleared of that.
func (s *Session) noteSuccess(r *sentRequest) {
	on := kindAndObject(r)
	s.clearedByResponse[on] = len(s.oddChanges[on.object])
}

// oddChangesBefore lists the requests with unusual values that may have made r fail. They have
// changed r's object since r's kind of request last worked on it. r itself is left out.
func (s *Session) oddChangesBefore(r *sentRequest, clearedCounts cleared) []*sentRequest {
	if r == nil {
		return nil
	}
	on := kindAndObject(r)
	firstSuspect := clearedCounts[on]
	suspects := slices.Clone(s.oddChanges[on.object][firstSuspect:])
	return slices.DeleteFunc(suspects, func(odd *sentRequest) bool { return odd.req == r.req })
}

// blame records that earlier requests with unusual (odd) values may have caused the breach. If the
// failed request was itself ordinary, the breach now counts as odd, and its title says so.
func (b *Breach) blame(earlier []*sentRequest) {
	if len(earlier) == 0 {
		return
	}
	if wasOrdinary := b.Facts.Odd == ""; wasOrdinary {
		b.Facts.Title += " after an odd request"
		b.Oddities, b.AfterOdd = 1, true
	} else {
		b.Facts.Odd += "; "
	}
	b.Facts.Odd += describeEarlier(earlier)
}

// describeEarlier has a phrase "an earlier REQUEST with ODDITIES" for each kind of request. It
// names all their oddities, as it is not known which one has done the harm.
func describeEarlier(requests []*sentRequest) string {
	oddities := map[string][]string{} // by the request's name
	for _, odd := range requests {
		name := kmsg.NameForKey(odd.req.Key())
		for _, oddity := range odd.oddities() {
			withoutValue, _, _ := strings.Cut(oddity, " (") // the value follows in brackets
			oddities[name] = append(oddities[name], withoutValue)
		}
	}
	var phrases []string
	for _, name := range slices.Sorted(maps.Keys(oddities)) {
		distinct := slices.Compact(slices.Sorted(slices.Values(oddities[name])))
		phrases = append(phrases, "an earlier "+name+" with "+strings.Join(distinct, ", "))
	}
	return strings.Join(phrases, "; ")
}
