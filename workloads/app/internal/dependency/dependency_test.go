package dependency

import (
	"fmt"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"soak/history"
	"soak/internal/kafka/tap"
)

// server responds to whatever it is asked, and keeps what it got.
type server struct {
	tap.Socket
	got []string
}

func (s *server) Write(p []byte) (int, error) {
	s.got = append(s.got, string(p))
	return len(p), nil
}
func (*server) Read(p []byte) (int, error) { return copy(p, "ok"), nil }
func (*server) Close() error               { return nil }

type site struct {
	*Watch
	ops []*history.Operation
}

func newSite() *site {
	s := &site{}
	s.Watch = New("db", "soak1a2b3c", func(op *history.Operation) { s.ops = append(s.ops, op) })
	return s
}

func word(n int) string { return fmt.Sprintf("soak1a2b3c%06d", n) }

// ask sends one write in pieces, and reads the response.
func ask(c net.Conn, pieces ...string) error {
	for _, p := range pieces {
		if _, err := c.Write([]byte(p)); err != nil {
			return err
		}
	}
	_, err := c.Read(make([]byte, 8))
	return err
}

func (s *site) places(t *testing.T, traffic func(asks func(pieces ...string))) (places []int) {
	t.Helper()
	defer s.Aim(1, func(w Write) Action {
		places = append(places, w.Place)
		return Action{}
	})()
	c := s.Wrap(&server{})
	traffic(func(pieces ...string) {
		if err := ask(c, pieces...); err != nil {
			t.Fatal(err)
		}
	})
	return places
}

func TestWritesAreCountedFromANewToken(t *testing.T) {
	s := newSite()
	places := s.places(t, func(asks func(...string)) {
		for n := 1; n <= 2; n++ {
			asks("insert seen " + word(n))
			asks("insert bill " + word(n))
			asks("com", "mit")
		}
	})
	if f := s.Facts(); !slices.Equal(places, []int{1, 2, 3, 1, 2, 3}) || f.Reached != [MaxPlace + 1]int{2, 2, 2} || !f.Tokens || len(s.ops) != 4 {
		t.Errorf("places %v, %+v, %d recorded", places, f, len(s.ops))
	}
}

// As in HTTP, the token comes behind a header, and is cut in two.
func TestATokenInALaterPieceBeginsItsRecord(t *testing.T) {
	s := newSite()
	s.places(t, func(asks func(...string)) {
		for n := 1; n <= 3; n++ {
			asks("POST /charges", word(n)[:7], word(n)[7:])
		}
	})
	if f := s.Facts(); f.Reached != [MaxPlace + 1]int{3} || len(s.ops) != 3 {
		t.Errorf("%+v, %d recorded", f, len(s.ops))
	}
}

func TestWithTLSWritesAreCountedFromAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite()
		places := s.places(t, func(asks func(...string)) {
			asks("\x16\x03\x01 hello")
			for range 2 {
				<-time.After(2 * pause)
				asks("\x17\x03\x03 a")
				asks("\x17\x03\x03 b")
			}
		})
		if f := s.Facts(); !slices.Equal(places, []int{1, 1, 2, 1, 2}) || !f.TLS || f.Tokens {
			t.Errorf("places %v, %+v", places, f)
		}
	})
}

func TestAHeldWriteNeverArrivesWhileOthersPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, first, second := newSite(), &server{}, &server{}
		end := s.Aim(4, func(w Write) Action { return Action{Hold: slices.Contains(w.Tokens, 1)} })
		c, ended := s.Wrap(first), make(chan error, 1)
		go func() { ended <- ask(c, word(1)) }()
		synctest.Wait()
		if err := ask(s.Wrap(second), word(2)); err != nil || len(ended) > 0 {
			t.Fatalf("the other write: %v; the held one has ended: %t", err, len(ended) > 0)
		}
		end()
		held := s.ops[0].Payload().(*history.AppWriteOp)
		if <-ended == nil || ask(c, "again") == nil || first.got != nil || held.Fault != 4 || held.Fate != history.FateDropped || s.ops[0].Outcome != history.Failed {
			t.Errorf("the server got %q; recorded %s %+v", first.got, s.ops[0].Outcome, held)
		}
	})
}

func TestALostResponseIsOfAWriteThatArrived(t *testing.T) {
	s, db, told := newSite(), &server{}, 0
	defer s.Aim(4, func(Write) Action { return Action{Dropped: func() { told++ }} })()
	err := ask(s.Wrap(db), word(1))
	if err == nil || told != 1 || len(db.got) != 1 || s.ops[0].Payload().(*history.AppWriteOp).Fate != history.FateAnswerDropped {
		t.Errorf("%v; told %d times; the server got %q", err, told, db.got)
	}
}
