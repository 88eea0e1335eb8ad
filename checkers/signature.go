package checkers

import "cmp"

// unplaced is the place of a violation that was written by a version without places.
const unplaced = "an unknown place"

// Signature names violations by their checker, their kind, and where in the run they happened. Gate
// files and flags may name them so. One defect has many signatures: see [Failure].
type Signature struct {
	Checker string `json:"checker"`
	Kind    string `json:"kind"`
	Place   string `json:"place"` // the kind of the last fault that was active, or the phase
}

// String is the signature as people read and write it: "no-crash/panic @ kill".
func (s Signature) String() string { return s.Checker + "/" + s.Kind + " @ " + s.Place }

// Finding is all violations of one signature in one run.
type Finding struct {
	Signature
	Count    int64  `json:"count"`
	Sentence string `json:"sentence"` // of the first violation
}

// Findings groups the violations in the report, in the order in which they were found.
func (r *Report) Findings() []Finding {
	var out []Finding
	at := map[Signature]int{}
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		for k := range v.Violations {
			x := &v.Violations[k]
			s := Signature{v.Checker, x.Kind, cmp.Or(x.Place, unplaced)}
			n, known := at[s]
			if !known {
				n = len(out)
				at[s] = n
				out = append(out, Finding{Signature: s, Sentence: x.Sentence})
			}
			out[n].Count++
		}
	}
	return out
}
