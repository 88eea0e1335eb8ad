package clients

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/clientlib"
)

func javaGroup() *copyGroup {
	return newCopyGroup(history.ModeClassic, clientlib.Library{Name: clientlib.Java, IsPinned: true})
}

func TestAGroupHasCaughtUpOnlyWithTheWholeLastRound(t *testing.T) {
	g := javaGroup()
	last := followReports(strings.NewReader("soak copied java-classic 1 2 3 4 6\nWARN no broker\n\tat A.b\nsoak copied other 5x\n"), "java", []*copyGroup{g})
	if g.hasCaughtUp(6) || last != "soak copied other 5x" {
		t.Fatalf("it has caught up with %v; its last line is %q", g.acked, last)
	}
	followReports(strings.NewReader("soak error java-classic it was fenced\n"), "java", []*copyGroup{g})
	if op := g.describe(topicContents{}); op.Error != "it was fenced" || op.Due != nil {
		t.Errorf("%+v", op)
	}
	followReports(strings.NewReader("soak copied java-classic 5\n"), "java", []*copyGroup{g})
	if !g.hasCaughtUp(6) {
		t.Errorf("it has not caught up with %v", g.acked)
	}
}

func TestAMixedGroupNamesTheLibraryThatIsShutOut(t *testing.T) {
	g := newCopyGroup(history.ModeMixed, clientlib.Library{Name: "a"}, clientlib.Library{Name: "b"})
	followReports(strings.NewReader("soak error a-b-mixed a timeout\nsoak copied a-b-mixed 1 2 3\n"), "a", []*copyGroup{g})
	followReports(strings.NewReader("soak error a-b-mixed it was refused\n"), "b", []*copyGroup{g})
	if !g.hasCaughtUp(3) {
		t.Fatal("it has not caught up")
	}
	if idle := g.describe(topicContents{}).Idle; idle != "b has copied nothing; its last error: it was refused" {
		t.Errorf("got %q", idle)
	}
}

func TestACopyMustHaveAllOfItsInput(t *testing.T) {
	for name, change := range map[string]func(*kgo.Record){
		"":          func(*kgo.Record) {},
		"key":       func(r *kgo.Record) { r.Key = nil },
		"headers":   func(r *kgo.Record) { r.Headers = r.Headers[:1] },
		"partition": func(r *kgo.Record) { r.Partition++ },
		"number":    func(r *kgo.Record) { r.Value = append(r.Value, '0') },
	} {
		g := javaGroup()
		logs := topicContents{input: recordCounts{}, copies: map[string]recordCounts{g.tag: {}}, damage: map[string]string{}}
		logs.add(inputRecord("in", 2), true, 3)
		for range 2 {
			copied := inputRecord("out", 2)
			copied.Value = append([]byte(g.tag+" "), copied.Value...)
			change(copied)
			logs.add(copied, false, 3)
		}
		op, two := g.describe(logs), []history.RecordRange{{First: 2, Last: 2}}
		isIntact := op.Damage == "" && slices.Equal(op.Found, two) && slices.Equal(op.Repeated, two)
		if isIntact != (name == "") {
			t.Errorf("with another %q: %+v", name, op)
		}
	}
}

func FuzzReports(f *testing.F) {
	f.Add("soak copied java-classic 1 2 -3 99999999999\nsoak error java-classic \xff")
	f.Fuzz(func(t *testing.T, output string) {
		g := javaGroup()
		followReports(strings.NewReader(output), "java", []*copyGroup{g})
		op := g.describe(topicContents{})
		op.Partitions = partitions
		if err := op.Validate(); err != nil || len(op.Error) > longestQuote {
			t.Errorf("%v: %+v", err, op)
		}
	})
}
