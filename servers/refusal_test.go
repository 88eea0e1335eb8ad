package servers

import (
	"regexp"
	"slices"
	"testing"

	"soak/history"
)

type alarms []string

func (a *alarms) Event(e history.Event)    { *a = append(*a, e.Body.(*history.LogLine).What) }
func (a *alarms) Stats(history.NodeMetric) {}

func TestOnlyANodeWithDamagedDataMayStopWithAnError(t *testing.T) {
	var told alarms
	c := NewCollector(1, referenceLog, &told)
	for _, may := range []bool{true, false} {
		c.MayRefuse(may)
		c.Line([]byte(`{"time":"","level":"ERROR","msg":"fatal","error":"damaged"}`), false)
		c.Line([]byte("panic: index out of range"), false)
		if c.Refusing() != may {
			t.Errorf("damaged %v: its fatal line announces a refusal: %v", may, c.Refusing())
		}
		c.Begin()
		if c.Refused(1, nil) != may || c.Refused(0, nil) || c.Refused(-1, nil) || c.Refused(2, []byte("panic\n\ngoroutine 1")) {
			t.Errorf("damaged %v: a crash and a refusal are mixed up", may)
		}
	}
	if want := (alarms{diskFault, "panic", "fatal", "panic"}); !slices.Equal(told, want) {
		t.Errorf("%q, want %q", told, want)
	}
}

func TestGivingADiskUpAnnouncesAnEndOnlyAfterARefusedCall(t *testing.T) {
	var told alarms
	c := NewCollector(1, []LogPattern{{Is: logDiskFailed, Match: regexp.MustCompile("has failed")}}, &told)
	for _, may := range []bool{false, true} {
		c.MayRefuse(may)
		c.Line([]byte("the directory has failed"), false)
		if c.Refusing() != may {
			t.Errorf("refused call %v: announced %v", may, c.Refusing())
		}
	}
}
