package service

import (
	"testing"

	"soak/history"
)

func TestAStopHasTheErrorThatBeganWithIt(t *testing.T) {
	const old, fresh = "INVALID_RECORD (87)", "NOT_ENOUGH_REPLICAS (19)"
	var w Watch
	write := func(at int64, outcome history.Outcome, why string) {
		w.See(&history.Operation{Invoke: at, Complete: at, Outcome: outcome, Error: why, Produce: &history.ProduceOp{Acks: 1}})
	}
	for at := second; at < 80*second; at += second {
		if at < 30*second {
			write(at, history.OK, "")
		} else {
			write(at, history.Failed, fresh)
		}
		write(at, history.Failed, old)
	}
	if stop := w.Stopped(80*second, 0); stop == nil || stop.Error != fresh {
		t.Errorf("%+v", stop)
	}
}
