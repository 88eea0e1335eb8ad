package tap

import (
	"encoding/binary"
	"slices"
	"testing"
)

func framed(body ...byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func requestOf(key, correlation byte) []byte {
	return framed(0, key, 0, 3, 0, 0, 0, correlation, 0xff, 0xff)
}

// keysIn feeds a stream in pieces of a length.
func keysIn(feed func([]byte, func(int16)), stream []byte, piece int) (keys []int16) {
	for b := range slices.Chunk(stream, piece) {
		feed(b, func(key int16) { keys = append(keys, key) })
	}
	return keys
}

func TestHeadsNameRequestsAndTheirResponsesInAnyPieces(t *testing.T) {
	requests := slices.Concat(requestOf(56, 1), framed(), requestOf(0, 2), requestOf(27, 3))
	// The Produce gets no response, and one frame answers nobody.
	responses := slices.Concat(framed(0, 0, 0, 1, 9), framed(0, 0, 0, 77), framed(0, 0, 0, 3))
	for piece := 1; piece <= len(requests); piece++ {
		var h Heads
		if got := keysIn(h.Requests, requests, piece); !slices.Equal(got, []int16{56, 0, 27}) {
			t.Errorf("pieces of %d: requests %v", piece, got)
		}
		if got := keysIn(h.Responses, responses, piece); !slices.Equal(got, []int16{56, 27}) {
			t.Errorf("pieces of %d: responses %v", piece, got)
		}
	}
}

func TestHeadsFindNothingInTLS(t *testing.T) {
	clientHello := append([]byte{0x16, 3, 1, 2, 0}, slices.Repeat(requestOf(56, 1), 40)...)
	if got := keysIn(new(Heads).Requests, clientHello, 7); got != nil {
		t.Errorf("found %v", got)
	}
}

func FuzzHeadsDoNotDependOnPieces(f *testing.F) {
	f.Add(slices.Concat(requestOf(1, 1), framed(1), requestOf(2, 2)), uint8(3))
	f.Fuzz(func(t *testing.T, stream []byte, piece uint8) {
		var whole, cut Heads
		want := keysIn(whole.Requests, stream, len(stream)+1)
		if got := keysIn(cut.Requests, stream, int(piece)+1); !slices.Equal(got, want) {
			t.Errorf("%v in pieces, %v as a whole", got, want)
		}
		if len(cut.awaited) > mostUnanswered {
			t.Errorf("it remembers %d requests", len(cut.awaited))
		}
	})
}
