package families

import (
	"maps"
	"slices"
)

// ledger has the values that each fact may have, by the responses so far.
type ledger map[string]*entry

type entry struct {
	allowed []string
	// late are the values of requests without a response. They may still replace any later value.
	late []string
	// setBy is the last request that may have set the fact. It is nil if that was no drawn one.
	setBy *sentRequest
	// refusals are the requests since then that the server has refused, by their value.
	refusals map[string]*sentRequest
}

func ledgerOf(first facts) ledger {
	l := ledger{}
	for key, value := range first {
		l[key] = &entry{allowed: []string{value}}
	}
	return l
}

func (l ledger) entry(key string) *entry {
	if l[key] == nil {
		l[key] = &entry{allowed: []string{absent}}
	}
	return l[key]
}

// record takes the effects of one request.
func (l ledger) record(effects []effect, came outcome, by *sentRequest) {
	if came == accepted { // a request may set a fact twice, and then either value counts
		for _, e := range effects {
			*l.entry(e.key) = entry{late: l.entry(e.key).late}
		}
	}
	for _, e := range effects {
		fact := l.entry(e.key)
		switch came {
		case refused:
			if fact.refusals == nil {
				fact.refusals = map[string]*sentRequest{}
			}
			fact.refusals[e.value] = by
		case unanswered:
			fact.late = append(fact.late, e.value)
		default:
			fact.allowed, fact.setBy = append(fact.allowed, e.value), by
		}
	}
}

// hasAll reports whether a request has effects, and the ledger already allows each value that they
// set. Such a request may change nothing, so its success does not prove that changes still work.
func (l ledger) hasAll(effects []effect) bool {
	isNew := func(e effect) bool { return !slices.Contains(l.entry(e.key).allowed, e.value) }
	return len(effects) > 0 && !slices.ContainsFunc(effects, isNew)
}

// allow adds a value that a fact may have taken without a request, as by expiry.
func (l ledger) allow(key, value string) {
	l.entry(key).allowed = append(l.entry(key).allowed, value)
}

// narrow settles each open fact that is described as its last request has set it. Any other value
// may still be replaced by a change that the brokers have not yet seen.
func (l ledger) narrow(described facts) {
	for key, fact := range l {
		isLast := slices.Index(fact.allowed, described[key]) == len(fact.allowed)-1
		if isLast && !slices.Contains(fact.allowed, anyValue) {
			fact.allowed = []string{described[key]}
		}
	}
}

// firstWrong is the first key whose described value is not allowed.
func (l ledger) firstWrong(described facts) (key string, isWrong bool) {
	for key := range described {
		l.entry(key)
	}
	for _, key := range slices.Sorted(maps.Keys(l)) {
		values := slices.Concat(l[key].allowed, l[key].late)
		if !slices.Contains(values, described[key]) && !slices.Contains(values, anyValue) {
			return key, true
		}
	}
	return "", false
}
