package groups

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"soak/checkers/internal/judge"
)

// stepsPerSearch bounds one search. It counts steps, not time, so that a stored run gets the same
// verdict on any machine. A usual search takes fewer than a hundred.
const stepsPerSearch = 1 << 18

// offsetStep is an operation for porcupine.
type offsetStep struct {
	reads bool
	value int // from 1; 0: a value that nobody reads
	turn  int // among the writes of such values
}

// offsetState is a register's value, and how many unread writes it has had.
type offsetState struct{ value, unread int }

func (s offsetState) after(step offsetStep) (legal bool, next offsetState) {
	switch {
	case step.reads:
		return step.value == s.value, s
	case step.value == 0: // they are alike, so one order of them stands for all
		return step.turn == s.unread, offsetState{0, s.unread + 1}
	}
	return true, offsetState{step.value, s.unread}
}

// searchOffsets looks for an order of the writes in which each read has the latest value.
func searchOffsets(writes []offsetWrite, reads []offsetRead) porcupine.CheckResult {
	var ops []porcupine.Operation
	var values []offsetValue
	end := int64(math.MinInt64)
	for _, read := range reads {
		if !slices.Contains(values, read.offsetValue) {
			values = append(values, read.offsetValue)
		}
		step := offsetStep{reads: true, value: slices.Index(values, read.offsetValue) + 1}
		ops, end = append(ops, porcupine.Operation{Input: step, Call: read.call, Return: max(read.call, read.ret)}), max(end, read.ret)
	}
	var unread []judge.Window
	for _, w := range writes {
		switch value := slices.Index(values, w.offsetValue) + 1; {
		case w.call > end:
		case value == 0:
			unread = append(unread, judge.Window{From: w.call, To: max(w.call, w.ret)})
		default:
			ops = append(ops, porcupine.Operation{Input: offsetStep{value: value}, Call: w.call, Return: max(w.call, w.ret)})
		}
	}
	for turn, w := range tightest(unread, ops) {
		ops = append(ops, porcupine.Operation{Input: offsetStep{turn: turn}, Call: w.From, Return: w.To})
	}
	steps := 0
	found := porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return offsetState{} },
		Step: func(state, input, _ any) (bool, any) {
			if steps++; steps > stepsPerSearch {
				return false, state
			}
			return state.(offsetState).after(input.(offsetStep))
		},
	}, ops)
	switch {
	case found:
		return porcupine.Ok
	case steps > stepsPerSearch:
		return porcupine.Unknown
	}
	return porcupine.Illegal
}

// tightest keeps the unread writes that matter, in the order of time. One that may stand wherever
// another may, among the other operations, can always hide next to that one.
func tightest(unread []judge.Window, others []porcupine.Operation) []judge.Window {
	var calls, rets []int64
	for _, op := range others {
		calls, rets = append(calls, op.Call), append(rets, op.Return)
	}
	slices.Sort(calls)
	slices.Sort(rets)
	type room struct {
		judge.Window
		after, notBefore int // how many of the others it must follow, and need not precede
	}
	rooms := make([]room, len(unread))
	for i, w := range unread {
		rooms[i] = room{
			w, sort.Search(len(rets), func(k int) bool { return rets[k] >= w.From }),
			sort.Search(len(calls), func(k int) bool { return calls[k] > w.To }),
		}
	}
	slices.SortStableFunc(rooms, func(a, b room) int {
		return cmp.Or(cmp.Compare(b.after, a.after), cmp.Compare(a.notBefore, b.notBefore))
	})
	var kept []judge.Window
	least := math.MaxInt
	for _, r := range rooms {
		if r.notBefore < least {
			kept, least = append(kept, r.Window), r.notBefore
		}
	}
	slices.Reverse(kept)
	return kept
}
