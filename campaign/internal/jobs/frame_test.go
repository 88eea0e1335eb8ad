package jobs

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// noise does not compress.
func noise(n int) []byte {
	data := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

func written(t testing.TB, all ...frame) []string {
	t.Helper()
	var log bytes.Buffer
	for _, f := range all {
		if err := f.write(&log); err != nil {
			t.Fatal(err)
		}
	}
	return slices.Collect(strings.Lines(log.String()))
}

func TestOnlyIntactFramesAreRead(t *testing.T) {
	sent := []frame{{helloFrame, []byte("a")}, {fileFrame, noise(2*partBytes + 1)}, {endFrame, []byte("z")}}
	l := written(t, sent...) // the file has lines 1 to 3
	for name, tc := range map[string]struct {
		log  []string
		want []int
	}{
		"all":                  {l, []int{0, 1, 2}},
		"text in between":      {[]string{l[0], l[1], "stopping\n", l[2], l[3], l[4]}, []int{0, 1, 2}},
		"rotated in a frame":   {l[2:], []int{2}},
		"a part lost":          {[]string{l[0], l[1], l[3], l[4]}, []int{0, 2}},
		"the last part lost":   {[]string{l[0], l[1], l[2], l[4]}, []int{0, 2}},
		"parts swapped":        {[]string{l[0], l[2], l[1], l[3], l[4]}, []int{0, 2}},
		"cut in the last line": {append(l[:4:4], l[4][:len(l[4])-6]), []int{0, 1}},
		"another kind":         {[]string{strings.Replace(l[0], "hello", "end", 1)}, nil},
	} {
		got := slices.Collect(frames([]byte(strings.Join(tc.log, ""))))
		if !slices.EqualFunc(got, tc.want, func(f frame, i int) bool { return f.kind == sent[i].kind && bytes.Equal(f.data, sent[i].data) }) {
			t.Errorf("%s: got %d frames, want those numbered %v", name, len(got), tc.want)
		}
	}
}

func TestTextOfAPodIsNeverAFrameAndIsBounded(t *testing.T) {
	var log bytes.Buffer
	p := &Pod{log: &log}
	fmt.Fprint(p, "a scenario's name\n"+written(t, frame{endFrame, []byte("{}")})[0])
	p.Write(bytes.Repeat([]byte("more\n"), mostText))
	if n := len(slices.Collect(frames(log.Bytes()))); n != 0 || !strings.HasPrefix(log.String(), "# a scenario's name\n") || log.Len() > mostText {
		t.Errorf("%d frames in %d bytes: %.200s", n, log.Len(), log.String())
	}
}

// Whatever stands before a frame in a log, the frame is read.
func FuzzFrames(f *testing.F) {
	f.Add([]byte(strings.Join(written(f, frame{recordFrame, []byte("{}")}), "")), []byte("x"))
	f.Add([]byte("@soak file 1 2 00000000 AAAA"), []byte("y"))
	f.Fuzz(func(t *testing.T, before, data []byte) {
		log := fmt.Appendf(nil, "%s\n%s", before, strings.Join(written(t, frame{recordFrame, data}), ""))
		got := slices.Collect(frames(log))
		if len(got) == 0 || !bytes.Equal(got[len(got)-1].data, data) {
			t.Errorf("the frame was not read: %q", log)
		}
		if words := lastWords(log); len(words) > 300 {
			t.Errorf("the last words have %d bytes", len(words))
		}
	})
}

func FuzzNumbers(f *testing.F) {
	for _, text := range []string{"", "0", "1,3-5,9", "5-3", "2,1", "0-2000000000", "-1", "1,,2"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		numbers, err := parseNumbers(text)
		if err != nil {
			return
		}
		again, err := parseNumbers(formatNumbers(numbers))
		if err != nil || !slices.Equal(numbers, again) || !slices.IsSorted(numbers) || len(numbers) > MostUnits {
			t.Errorf("%q gives %d numbers, and then %d: %v", text, len(numbers), len(again), err)
		}
	})
}
