package tap

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/bounded"
)

// recited is a server that says the same, whatever it is asked.
type recited struct {
	net.Conn
	says io.Reader
}

func (r recited) Read(p []byte) (int, error)  { return r.says.Read(p) }
func (r recited) Write(p []byte) (int, error) { return len(p), nil }

// askedTwice has sent ApiVersions v0 with the ids 1 and 2.
func askedTwice(server io.Reader) *guard {
	g := &guard{Conn: recited{says: server}, library: bounded.KafkaGo}
	for id := range int32(2) {
		_, _ = g.Write(new(kmsg.RequestFormatter).AppendRequest(nil, new(kmsg.ApiVersionsRequest), id+1))
	}
	return g
}

const noVersions = "\x00\x00\x00\x0a\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00"

func TestAGuardPassesAnswersUntilAnUnreadableOne(t *testing.T) {
	for second, says := range map[string]string{
		"\x00\x00\x00\x0a\x00\x00\x00\x02\x00\x00\x0f\x00\x00\x00": "unreadable response to ApiVersions v0: the length of ApiKeys",
		"\x00\x00\x00\x0a\x00\x00\x00\x09\x00\x00\x0f\x00\x00\x00": "the length of ApiKeys",
		"HTTP/1.1 400": `begins with "HTTP"`,
	} {
		got, err := io.ReadAll(askedTwice(strings.NewReader(noVersions + second)))
		if string(got) != noVersions || err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %q and %v, want %s", got, err, says)
		}
	}
}

func TestAGuardGoesOnAfterADeadline(t *testing.T) {
	g := askedTwice(iotest.TimeoutReader(iotest.OneByteReader(strings.NewReader(noVersions))))
	if got, err := io.ReadAll(g); len(got) > 0 || !errors.Is(err, iotest.ErrTimeout) {
		t.Fatalf("got %q, %v", got, err)
	}
	if got, err := io.ReadAll(g); string(got) != noVersions || err != nil {
		t.Fatalf("got %q, %v", got, err)
	}
}

func FuzzAGuardChangesNoByte(f *testing.F) {
	f.Add([]byte(noVersions + noVersions + "\x06\x00\x00\x00" + strings.Repeat("x", firstBuffer)))
	f.Fuzz(func(t *testing.T, sent []byte) {
		g := askedTwice(iotest.HalfReader(bytes.NewReader(sent)))
		if got, _ := io.ReadAll(g); !bytes.HasPrefix(sent, got) || cap(g.buffer) > 2*keptFrame+3*len(sent) {
			t.Fatalf("got %q, with a buffer of %d bytes", got, cap(g.buffer))
		}
	})
}
