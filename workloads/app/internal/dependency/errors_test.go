package dependency

import (
	"bufio"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"soak/history"
)

func (*server) SetReadDeadline(time.Time) error { return nil }

func TestARequestOfHTTPGets503AndNeverArrives(t *testing.T) {
	s, far := newSite(), &server{}
	defer s.Aim(1, func(w Write) Action { return Action{Unavailable: w.HTTP} })()
	if err := ask(s.Wrap(far), "GET "+word(1)+"\r\n"); err != nil || s.Facts().HTTP || len(far.got) != 1 {
		t.Fatalf("a command of another protocol: %v, %q", err, far.got)
	}
	c := s.Wrap(far)
	for _, piece := range []string{"POST /bills HTTP/1.1\r\nContent-Length: 16\r\n\r\n", word(2)} {
		if _, err := c.Write([]byte(piece)); err != nil {
			t.Fatal(err)
		}
	}
	response, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusServiceUnavailable || body[len(body)-1] != '}' {
		t.Errorf("%s: %q, %v", response.Status, body, err)
	}
	c.Close()
	last := s.ops[len(s.ops)-1]
	if x := last.Payload().(*history.AppWriteOp); len(far.got) != 1 || last.Outcome != history.Failed || !slices.Equal(x.Tokens, []int{2}) {
		t.Errorf("the server got %q, and the history has %s %+v", far.got, last.Outcome, x)
	}
}

func TestConnectionsAreTurnedAwayUntilTheEnd(t *testing.T) {
	s, far, tries := newSite(), &server{}, 0
	end := s.TurnAway(func() { tries++ })
	if _, err := s.Wrap(far).Read(make([]byte, 8)); err == nil || tries != 1 {
		t.Errorf("the server's greeting has passed, after %d tries", tries)
	}
	end()
	if err := ask(s.Wrap(far), "ping"); err != nil || tries != 1 {
		t.Errorf("afterwards: %v, %d tries", err, tries)
	}
}
