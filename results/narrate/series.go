package narrate

import (
	"slices"
	"strings"

	"soak/checkers"
	"soak/history/failure"
	"soak/results/listing"
	"soak/results/words"
)

// Series begins the summary of a gate, campaign or hunt, and says what happened to clients. word is
// the verdict as that command prints it. harms are those of all failures, accepted ones too.
func Series(verdict listing.Verdict, word, headline string, harms []failure.Rank) Summary {
	s := Summary{Outcome: checkers.Inconclusive, SeriesWord: word, Headline: headline}
	if verdict == listing.Holds {
		s.Outcome = checkers.Holds
	} else if verdict == listing.Violated {
		s.Outcome = checkers.Violated
	}
	s.addClients(harms)
	return s
}

var harmSentences = map[failure.Rank]string{
	failure.Loss:            "Acknowledged data was lost.",
	failure.UnsafeSetting:   "A setting puts them at risk.",
	failure.WrongData:       "They got wrong records or offsets.",
	failure.Stop:            "The cluster stopped serving them.",
	failure.Crash:           "A node crashed.",
	failure.BrokenInvariant: "The cluster broke a rule that protects their data.",
	failure.Hang:            "They waited or retried without progress.",
	failure.FailingRequest:  "Requests failed, or gave wrong results.",
	failure.Slow:            "The cluster served them too late.",
	failure.UnknownHarm:     "A failure has an unknown effect on them.",
	failure.Harmless:        "A failure was harmless to them.",
}

func (s *Summary) addClients(harms []failure.Rank) {
	var sentences []string
	for _, rank := range slices.Backward(slices.Sorted(slices.Values(harms))) {
		if rank == 0 { // older results have stored no rank
			rank = failure.UnknownHarm
		}
		if !slices.Contains(sentences, harmSentences[rank]) {
			sentences = append(sentences, harmSentences[rank])
		}
	}
	switch {
	case sentences != nil:
		s.Add(Harm, "clients", strings.Join(sentences, " "))
	case s.Outcome == checkers.Inconclusive:
		s.Add(Limit, "clients", "Soak saw no broken guarantee, but that is no proof that the cluster is safe.")
	default:
		s.Add(Limit, "clients", "Soak saw no broken guarantee.")
	}
}

// AddFailures numbers the failures of a series. Each text has its details after a colon.
func (s *Summary) AddFailures(texts []string) {
	for i, text := range texts {
		s.Add(Harm, failureLabel(i), text)
	}
}

// AddCaveats says how many runs or seeds prove less than their verdicts say. cases has the
// ExcusedCases of each.
func (s *Summary) AddCaveats(noun string, leftOut, excused int64, cases []string) {
	if leftOut > 0 {
		s.Add(Caveat, "left out", words.Plural(leftOut, noun)+" left out faults of the scenario.")
	}
	if excused > 0 {
		s.Add(Caveat, "excused", words.Plural(excused, noun)+" had "+commonestCases(cases)+", which a correct cluster can show too.")
	}
}

// Share counts the runs of a series that had one outcome. Did is a predicate for one run, such as
// "was violated".
type Share struct {
	Count int
	Did   string
}

var pluralVerbs = map[string]string{"is": "are", "was": "were"}

// Shares is a sentence such as "Of 4 runs, 1 was violated and 3 held."
func Shares(noun string, shares ...Share) string {
	var all int64
	var parts []string
	var did string
	for _, x := range shares {
		if x.Count == 0 {
			continue
		}
		did = x.Did
		if verb, rest, _ := strings.Cut(did, " "); x.Count > 1 && pluralVerbs[verb] != "" {
			did = pluralVerbs[verb] + " " + rest
		}
		all += int64(x.Count)
		parts = append(parts, words.Count(int64(x.Count))+" "+did)
	}
	switch last := len(parts) - 1; {
	case all == 0:
		return "No " + noun + " was finished."
	case all == 1:
		return "The only " + noun + " " + did + "."
	case last == 0:
		return "All " + words.Plural(all, noun) + " " + did + "."
	default:
		return "Of " + words.Plural(all, noun) + ", " + strings.Join(parts[:last], ", ") + " and " + parts[last] + "."
	}
}
