// Package rawconn reads Kafka's responses without a client library, which would hide their defects.
// The probe and the search call it. It sends nothing, and retries nothing.
//
//	raw, err := frames.Next(conn)
//	resp := req.ResponseKind()
//	err = rawconn.Decode(resp, correlation, raw)
package rawconn

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"sort"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/bounded"
	"soak/internal/kafka/tap"
)

const (
	// SizeBytes is the length of the size before each request and response.
	SizeBytes = 4
	// maxResponse is the default limit of Kafka's clients.
	maxResponse = 100 << 20
)

// UnreadableError says why bytes are not the response that was due.
type UnreadableError string

func (e UnreadableError) Error() string { return string(e) }

// OnlyExtraBytes reports whether Decode has filled in the whole response, and more bytes followed.
func OnlyExtraBytes(err error) bool { return err != nil && strings.Contains(err.Error(), extraBytes) }

const extraBytes = "bytes follow the last field of this version"

// Frames cuts the bytes of one connection into responses.
type Frames struct {
	arrived bytes.Buffer // takes memory only for what arrives, whatever size is announced
}

// Next returns a response without its size. With an error it returns what has arrived of it, and
// keeps that: after a timeout the next call goes on.
func (f *Frames) Next(r io.Reader) ([]byte, error) {
	if err := f.fill(r, SizeBytes); err != nil {
		return nil, err
	}
	size := int64(binary.BigEndian.Uint32(f.arrived.Bytes()))
	if size > maxResponse {
		return f.arrived.Bytes(), UnreadableError(fmt.Sprintf("it announces %d bytes", size))
	}
	err := f.fill(r, SizeBytes+size)
	raw := f.arrived.Bytes()[SizeBytes:]
	if err == nil {
		f.arrived = bytes.Buffer{} // the decoded response will point into raw
	}
	return raw, err
}

func (f *Frames) fill(r io.Reader, upTo int64) error {
	_, err := io.CopyN(&f.arrived, r, max(upTo-int64(f.arrived.Len()), 0))
	return err
}

// Decode fills in an empty response strictly: bytes that are left over show a layout of another
// version. Its error is an UnreadableError, or one of which bounded.IsLimit is true.
func Decode(resp kmsg.Response, correlation int32, raw []byte) error {
	if len(raw) < 4 {
		return UnreadableError("it has no header")
	}
	if int32(binary.BigEndian.Uint32(raw)) != correlation {
		return UnreadableError("its correlation id is not that of the request")
	}
	body := raw[4:]
	if kmsg.Key(resp.Key()) == kmsg.ApiVersions { // its header never has tags (KIP-511)
		if len(body) >= 2 && int16(binary.BigEndian.Uint16(body)) == kerr.UnsupportedVersion.Code {
			resp.SetVersion(0)
		}
	} else if resp.IsFlexible() {
		var whole bool
		if body, whole = tap.AfterTags(body); !whole {
			return UnreadableError("the tagged fields of its header are cut off")
		}
	}
	if err := bounded.FranzGo.Response(kmsg.Key(resp.Key()), resp.GetVersion(), raw[4:]); bounded.IsLimit(err) {
		return err
	} else if err != nil || resp.ReadFrom(body) != nil {
		return UnreadableError("its bytes do not fit the fields of this version")
	}
	fits := func(n int) bool {
		shorter := kmsg.ResponseForKey(resp.Key())
		shorter.SetVersion(resp.GetVersion())
		return shorter.ReadFrom(body[:n]) == nil
	}
	if len(body) > 0 && fits(len(body)-1) {
		return UnreadableError(fmt.Sprintf("%d %s", len(body)-sort.Search(len(body), fits), extraBytes))
	}
	return nil
}

// DecodeWithin is Decode for bytes from outside, and returns ctx.Err() if ctx ends first: kmsg
// counts through as many tagged fields as garbage announces, which can take a minute. After an
// error other than extra bytes, the caller must not read resp.
func DecodeWithin(ctx context.Context, resp kmsg.Response, correlation int32, raw []byte) error {
	done := make(chan error, 1)
	go func() { done <- Decode(resp, correlation, raw) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
