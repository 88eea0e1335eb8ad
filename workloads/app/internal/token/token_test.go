package token

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/iotest"
)

const prefix Prefix = "soak1a2b3c"

func TestFindTakesOnlyWholeTokensOfItsRun(t *testing.T) {
	data := "\x00soak1a2b3c000017\xffSOAK1A2B3C000002 soakffffff000003 ssoak1a2b3c000017soak1a2b3c+00004 soak1a2b3c000000 soak1a2b3c00005"
	if got := prefix.Find([]byte(data)); !slices.Equal(got, []int{17, 2, 17}) {
		t.Errorf("found %v", got)
	}
}

func TestFindTakesEachFormOfAUUID(t *testing.T) {
	data := "50AC1A2B-3C00-4000-8000-000000000007 50ac1a2b3c0040008000000000000008 50acffff-ff00-4000-8000-000000000001" +
		"\x50\xac\x1a\x2b\x3c\x00\x40\x00\x80\x00\x00\x00\x00\x00\x01\x09"
	if got := prefix.Find([]byte(data)); !slices.Equal(got, []int{7, 8, 109}) {
		t.Errorf("found %v", got)
	}
}

func TestSamples(t *testing.T) {
	const token, uuid = "soak1a2b3c000017", "50ac1a2b-3c00-4000-8000-000000000017"
	for _, c := range []struct {
		src, want string
		err       error
	}{
		{src: `{"id":"{token}","again":"{token}"}` + "\r\n", want: `{"id":"` + token + `","again":"` + token + `"}`},
		{src: "\xef\xbb\xbf{token}", want: token},
		{src: "\xff\xfe{\x00t\x00o\x00k\x00e\x00n\x00}\x00", want: token},
		{src: "\x00\x00\x00\x00\x07\x20" + Fixed + "\n", want: "\x00\x00\x00\x00\x07\x20" + token + "\n"},
		{src: "\x00\x00\x00\x00\x07\x0e{token}", err: ErrBinary},
		{src: "\n\rorder-{token}", err: ErrBinary},                // Protobuf that looks like text
		{src: "\x20" + Fixed + "\n", want: "\x20" + token + "\n"}, // Avro that looks like text
		{src: "\xef\xbb\xbf" + Fixed + "\r\n", want: token},
		{src: "\x00\x48" + FixedUUID + "{number}", want: "\x00\x48" + uuid + "{number}"},
		{src: `{"id":"{uuid}","n":{number},"user":{key}} ${number}`, want: `{"id":"` + uuid + `","n":17,"user":4} ${number}`},
	} {
		sample, err := ParseSample([]byte(c.src))
		if got := string(sample.With(prefix.Values(17, 4))); !errors.Is(err, c.err) || got != c.want {
			t.Errorf("%q: %q, %v; want %q, %v", c.src, got, err, c.want, c.err)
		}
	}
}

// A token may be cut between two reads, and must count once all the same.
func FuzzCountAgreesWithFind(f *testing.F) {
	f.Add([]byte("soak1a2b3c000001soak1a2b3c000001,soak1a2b3c000002"))
	f.Add([]byte("soak1a2b3c000003 50ac1a2b-3c00-4000-8000-000000000001 soak1a2b3c000003"))
	f.Fuzz(func(t *testing.T, data []byte) {
		want := map[int]Tally{}
		for _, n := range prefix.Find(data) {
			if _, seen := want[n]; !seen {
				want[n] = Tally{Rank: len(want)}
			}
			want[n] = Tally{want[n].Copies + 1, want[n].Rank}
		}
		if got, err := prefix.Count(iotest.OneByteReader(bytes.NewReader(data))); err != nil || !maps.Equal(got, want) {
			t.Errorf("counted %v, %v; want %v", got, err, want)
		}
	})
}
