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

// noteSuccess clears the odd changes that came before an accepted request.
func (s *Session) noteSuccess(r *sentRequest) {
	on := kindAndObject(r)
	s.clearedByResponse[on] = len(s.oddChanges[on.object])
}

// oddChangesBefore lists the odd changes of a request's object that are not cleared for it.
func (s *Session) oddChangesBefore(r *sentRequest, by cleared) []*sentRequest {
	if r == nil {
		return nil
	}
	on := kindAndObject(r)
	suspects := slices.Clone(s.oddChanges[on.object][by[on]:])
	return slices.DeleteFunc(suspects, func(odd *sentRequest) bool { return odd.req == r.req })
}

// blame adds earlier odd changes to the facts of a breach. It names all their odd fields, as it is
// not known which one has done the harm.
func (b *Breach) blame(earlier []*sentRequest) {
	if len(earlier) == 0 {
		return
	}
	oddities := map[string][]string{} // by request
	for _, odd := range earlier {
		name := kmsg.NameForKey(odd.req.Key())
		for _, oddity := range odd.oddities() {
			withoutValue, _, _ := strings.Cut(oddity, " (")
			oddities[name] = append(oddities[name], withoutValue)
		}
	}
	var causes []string
	if b.Facts.Odd == "" {
		b.Facts.Title += " after an odd request"
		b.Oddities, b.AfterOdd = 1, true
	} else {
		causes = append(causes, b.Facts.Odd)
	}
	for _, name := range slices.Sorted(maps.Keys(oddities)) {
		distinct := slices.Compact(slices.Sorted(slices.Values(oddities[name])))
		causes = append(causes, "an earlier "+name+" with "+strings.Join(distinct, ", "))
	}
	b.Facts.Odd = strings.Join(causes, "; ")
}
