package kraft

import (
	"slices"
	"testing"

	"soak/history"
)

func TestFencedMembersAreNamed(t *testing.T) {
	// A change of broker 2's registration in its epoch 9, with one tagged field.
	change := func(tag, value byte) []byte {
		return []byte{1, registrationChangeRecord, 1, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 9, 1, tag, 1, value}
	}
	s := newState()
	for _, c := range []struct {
		what   string
		record []byte
		fenced []int32
	}{
		{"fenced", change(0, 1), []int32{2}},
		{"in controlled shutdown", change(1, 1), []int32{2}},
		{"unfenced", change(0, 0xff), nil},
		{"fenced again", change(0, 1), []int32{2}},
		{"a change that cannot be read, and may have unfenced it", change(0, 0xff)[:5], nil},
		{"fenced after that", change(0, 1), []int32{2}},
	} {
		if _, err := s.apply(c.record); err != nil {
			t.Fatal(err)
		}
		changes := []history.PartitionChange{{ISR: []int32{1, 2}}}
		if s.noteFenced(changes); !slices.Equal(changes[0].Fenced, c.fenced) {
			t.Errorf("%s: got %v, want %v", c.what, changes[0].Fenced, c.fenced)
		}
	}
}
