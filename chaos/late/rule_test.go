package late

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
)

const (
	second = int64(time.Second)
	tick   = second / 10
)

var steadyTypes = []string{"Fetch", "BrokerHeartbeat", "WriteTxnMarkers"}

// steadyCensus has seen a minute of steady traffic.
func steadyCensus() (*Census, int64) {
	c := NewCensus(0, 3*time.Second)
	for now := int64(0); now < 60*second; now += tick {
		for _, request := range steadyTypes {
			c.See(request, now)
		}
	}
	return c, 60 * second
}

func anyRequest(pairing chaos.Pairing) chaos.Spec {
	return chaos.Spec{Nodes: []int32{1, 2, 3}, Parameters: chaos.Parameters{Fate: history.FateDelayed}, Pairing: pairing}
}

// firstTaken shows a rule the steady types, and after two seconds some others.
func firstTaken(r *Rule, from int64, once ...string) string {
	for now := from; now < from+10*second; now += tick {
		passing := steadyTypes
		if now == from+2*second {
			passing = slices.Concat(steadyTypes, once)
		}
		for _, request := range passing {
			if held := r.Take(Message{Request: request, From: 1, To: 2}, now); held != nil {
				return held.Request
			}
		}
	}
	return ""
}

func TestARareTypeIsPreferredButNoHandshake(t *testing.T) {
	for seed := range uint64(20) {
		c, now := steadyCensus()
		got := firstTaken(c.Rule(anyRequest(chaos.Pairing{}), 3, seed, now), now, "ApiVersions", "AlterPartition")
		if got != "AlterPartition" {
			t.Errorf("seed %d takes %q", seed, got)
		}
	}
}

func TestEachTypeMeetsATransitionBeforeAnyMeetsItAgain(t *testing.T) {
	for seed := range uint64(20) {
		c, now := steadyCensus()
		pairing := chaos.Pairing{Transition: history.ISRShrunk, Tried: []string{"Fetch/isr_shrunk", "WriteTxnMarkers/started"}}
		first := firstTaken(c.Rule(anyRequest(pairing), 3, seed, now), now)
		next := firstTaken(c.Rule(anyRequest(pairing), 3, seed, now+tick), now+tick)
		if first == "Fetch" || next == "Fetch" || first == next || next == "" {
			t.Errorf("seed %d takes %q, then %q", seed, first, next)
		}
	}
}

func TestARuleTakesOnlyWhatItsFaultNames(t *testing.T) {
	c, now := steadyCensus()
	spec := chaos.Spec{Nodes: []int32{3}}
	spec.From, spec.Message, spec.Fate, spec.Count = 1, "Fetch", history.FateAnswerDelayed, 1
	r := c.Rule(spec, 3, 1, now)
	for _, m := range []Message{
		{Request: "Fetch", From: 1, To: 3}, {Request: "Vote", Response: true, From: 1, To: 3},
		{Request: "Fetch", Response: true, From: 2, To: 3}, {Request: "Fetch", Response: true, From: 1, To: 2},
	} {
		if r.Take(m, now) != nil {
			t.Errorf("it takes %+v", m)
		}
	}
	named := Message{Request: "Fetch", Response: true, From: 1, To: 3}
	if held := r.Take(named, now); held == nil || held.Words() != "Fetch response from n3 to n1" {
		t.Errorf("it takes %+v", held)
	}
	if r.Take(named, now) != nil {
		t.Error("it takes more than its count")
	}
}

func TestTheRetryOfACopyPasses(t *testing.T) {
	spec := chaos.Spec{Nodes: []int32{1, 2}, Parameters: chaos.Parameters{Message: chaos.Markers, Fate: history.FateLate}}
	r := NewCensus(0, time.Second).Rule(spec, 2, 1, 0)
	for i, want := range []bool{true, false, true, false} {
		if held := r.Take(Message{Request: chaos.Markers, From: 1, To: 2}, 0) != nil; held != want {
			t.Errorf("request %d: held %t", i+1, held)
		}
	}
}

func TestACopyWithoutATypeIsNoMarker(t *testing.T) {
	spec := chaos.Spec{Nodes: []int32{1, 2}, Parameters: chaos.Parameters{Fate: history.FateLate}}
	for request, want := range map[string]bool{chaos.Markers: false, "AddPartitionsToTxn": true} {
		r := NewCensus(0, time.Second).Rule(spec, 2, 1, 0)
		if held := r.Take(Message{Request: request, From: 1, To: 2}, int64(time.Minute)) != nil; held != want {
			t.Errorf("%s: held %t", request, held)
		}
	}
}

func TestARequestThatActsTwiceIsDelayedButNotCopied(t *testing.T) {
	for fate, want := range map[history.Fate]bool{history.FateLate: false, history.FateDelayed: true} {
		spec := chaos.Spec{Nodes: []int32{1, 2}, Parameters: chaos.Parameters{Fate: fate}}
		r := NewCensus(0, time.Second).Rule(spec, 2, 1, 0)
		if held := r.Take(Message{Request: "Envelope", From: 1, To: 2, ActsTwice: true}, int64(time.Minute)) != nil; held != want {
			t.Errorf("%s: held %t", fate, held)
		}
	}
}
