package tap

import (
	"testing"
	"time"
)

// refereed is a client whose requests are ruled on by their bodies.
func refereed(t *testing.T, rulings map[string]Ruling) (*Tap, *mock, *client) {
	t.Helper()
	tap, m := New(1), newMock(t)
	tap.Intercept(func(string, <-chan struct{}) Referee {
		return func(r *Request) Ruling { return rulings[string(r.Rest)] }
	})
	dial, _ := relayed(t, tap, m)
	c := connect(t, dial, m, "shop")
	c.passes(m, produce, "unruled")
	return tap, m, c
}

// Clients match responses to requests by their order.
func TestAResponseOfTheRefereeKeepsItsPlace(t *testing.T) {
	_, m, c := refereed(t, map[string]Ruling{"second": {Respond: []byte("refused")}})
	for _, body := range []string{"first", "second", "third"} {
		c.send(produce, body)
	}
	for _, r := range []received{m.next(t, "first"), m.next(t, ""), m.next(t, "third")} {
		if len(r.Rest) == 0 && r.Key != 18 {
			t.Errorf("the broker got a request with the key %d instead of ApiVersions", r.Key)
		}
		r.answer()
	}
	c.gets("first")
	c.gets("refused")
	c.gets("third")
}

func TestARefereeDropsARequestOrItsResponse(t *testing.T) {
	seen := make(chan string, 1)
	rulings := map[string]Ruling{"request": {Drop: true}, "response": {Answered: func(rest []byte) bool { seen <- string(rest); return false }}}

	_, m, c := refereed(t, rulings)
	c.send(produce, "request")
	c.isReset()
	if await(t, m.ended, "the end of the broker's connection"); len(m.got) > 0 {
		t.Error("the broker got the dropped request")
	}

	_, m, c = refereed(t, rulings)
	c.send(produce, "response")
	m.next(t, "response").answer()
	c.isReset()
	if got := await(t, seen, "the response"); got != "response" {
		t.Errorf("the referee saw %q", got)
	}
}

func TestRelaysCountTheConnectionsOfEachClient(t *testing.T) {
	tap, m, c, dial := site(t)
	connect(t, dial, m, "shop").passes(m, fetch, "second connection")
	connect(t, dial, m, "billing").passes(m, fetch, "another client")
	if got := tap.Clients(); len(got) != 2 || got[0].ID != "shop" || got[0].Connections != 2 || got[1].ID != "billing" {
		t.Fatalf("clients: %+v", got)
	}
	c.Close()
	for end := time.Now().Add(patience); tap.Clients()[0].Connections != 1; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("after a connection has closed: %+v", tap.Clients())
		}
	}
}
