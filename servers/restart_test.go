package servers

import (
	"context"
	"errors"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"soak/history"
)

type deafSink struct{}

func (deafSink) Event(history.Event)      {}
func (deafSink) Stats(history.NodeMetric) {}

func TestANodeThatHangsInItsRestartIsBlamedOnlyAfterAFairWait(t *testing.T) {
	for name, c := range map[string]struct {
		boots   uint64
		wait    time.Duration
		answers bool
		want    string
	}{
		"it hangs":           {boots: 1, wait: 5 * time.Minute, want: "after 4m0s; its log ends: waiting for the lock"},
		"a short wait":       {boots: 1, wait: 3 * time.Minute},
		"its first start":    {wait: 5 * time.Minute},
		"it answers clients": {boots: 1, wait: 5 * time.Minute, answers: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := &Profile{Silent: true, Log: []LogPattern{{Is: logStarted, Match: regexp.MustCompile("ready")}}}
			log := NewCollector(1, server.Log, deafSink{})
			log.Begin()
			log.Line([]byte("waiting for the lock"), false)
			ctx, cancel := context.WithTimeout(t.Context(), c.wait)
			defer cancel()
			err := Config{Server: server}.AwaitStart(ctx, 1, log, c.boots, func(context.Context) bool { return c.answers })
			got := ""
			if restart, is := errors.AsType[*RestartError](err); is {
				got = restart.Hang
			}
			if err == nil || got != c.want {
				t.Errorf("%s: the hang is %q, the error %v", name, got, err)
			}
		})
	}
}
