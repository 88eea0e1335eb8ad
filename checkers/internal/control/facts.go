package control

import (
	"soak/checkers/internal/judge"
	"soak/history"
)

// proposed sets a raft entry, with its proposer at fault if the entry names one.
func proposed(f judge.Facts, a *history.Apply) judge.Facts {
	f.Term, f.Index = a.Term, a.Index
	if a.Proposer > 0 {
		return f.By(a.Proposer)
	}
	return f
}
