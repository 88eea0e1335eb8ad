// Package foreign makes the reference broker look like somebody else's server, for tests. It is a
// proxy that withholds abilities or falsifies responses. Only tests may import it.
//
//	front, _ := net.Listen("tcp", "127.0.0.1:0") // the address that the broker advertises
//	go foreign.Serve(front, brokerAddr, foreign.Without(kmsg.InitProducerID), foreign.AlwaysCreates)
//
// [Main] is the same as a program, for the command of a profile.
package foreign

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Quirk is one way in which the server differs from the reference broker. It may change the request
// before it calls next, change the response afterwards, or respond without next. A nil response
// is none, as for acks=0. An error closes the connection. Connections call it concurrently.
type Quirk func(req kmsg.Request, next Handler) (kmsg.Response, error)

// Handler is the rest of the way to the broker.
type Handler func(kmsg.Request) (kmsg.Response, error)

// ErrClose has a Quirk close the connection.
var ErrClose = errors.New("the server closes the connection")

// Raw is a response with a body of any bytes.
type Raw struct {
	kmsg.Response
	Body []byte
}

// AppendTo implements kmsg.Response.
func (r Raw) AppendTo(dst []byte) []byte { return append(dst, r.Body...) }

// Serve passes the connections of l to the broker until l is closed. A connection has one request
// at the broker at a time. The first quirk is nearest to the client.
func Serve(l net.Listener, broker string, quirks ...Quirk) {
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		go relay(client, broker, quirks)
	}
}

var be = binary.BigEndian

func relay(client net.Conn, addr string, quirks []Quirk) {
	defer client.Close()
	broker, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer broker.Close()
	serve(client, func(req kmsg.Request, clientID string) (kmsg.Response, error) { return forward(broker, req, clientID) }, quirks)
}

// serve responds to a client until either side ends the connection.
func serve(client net.Conn, behind func(req kmsg.Request, clientID string) (kmsg.Response, error), quirks []Quirk) {
	defer client.Close()
	for {
		req, correlation, clientID, err := readRequest(client)
		if err != nil {
			return
		}
		handle := func(req kmsg.Request) (kmsg.Response, error) { return behind(req, clientID) }
		for _, quirk := range slices.Backward(quirks) {
			next := handle
			handle = func(req kmsg.Request) (kmsg.Response, error) { return quirk(req, next) }
		}
		resp, err := handle(req)
		if err != nil {
			return
		}
		if resp == nil {
			continue
		}
		out := be.AppendUint32(make([]byte, 4), correlation)
		if taggedHeader(resp) {
			out = append(out, 0)
		}
		out = resp.AppendTo(out)
		be.PutUint32(out, uint32(len(out)-4))
		if _, err := client.Write(out); err != nil {
			return
		}
	}
}

func taggedHeader(resp kmsg.Response) bool {
	return resp.IsFlexible() && kmsg.Key(resp.Key()) != kmsg.ApiVersions
}

var errFrame = errors.New("a frame that the proxy cannot read")

func readFrame(r io.Reader, least int) ([]byte, error) {
	var size uint32
	if err := binary.Read(r, be, &size); err != nil {
		return nil, err
	}
	if size > 100<<20 || int(size) < least {
		return nil, errFrame
	}
	frame := make([]byte, size)
	_, err := io.ReadFull(r, frame)
	return frame, err
}

// readRequest takes headers without tagged fields, as all clients write them.
func readRequest(r io.Reader) (req kmsg.Request, correlation uint32, clientID string, err error) {
	const fixed = 10 // key, version, correlation id, and the length of the client's id
	frame, err := readFrame(r, fixed)
	if err != nil {
		return nil, 0, "", err
	}
	if req = kmsg.RequestForKey(int16(be.Uint16(frame))); req == nil {
		return nil, 0, "", errFrame
	}
	req.SetVersion(int16(be.Uint16(frame[2:])))
	idEnd := fixed + max(0, int(int16(be.Uint16(frame[8:]))))
	bodyAt := idEnd
	if req.IsFlexible() {
		bodyAt++
	}
	if bodyAt > len(frame) {
		return nil, 0, "", errFrame
	}
	return req, be.Uint32(frame[4:]), string(frame[fixed:idEnd]), req.ReadFrom(frame[bodyAt:])
}

func forward(broker net.Conn, req kmsg.Request, clientID string) (kmsg.Response, error) {
	if _, err := broker.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, req, 0)); err != nil {
		return nil, err
	}
	if produce, is := req.(*kmsg.ProduceRequest); is && produce.Acks == 0 {
		return nil, nil
	}
	frame, err := readFrame(broker, 6)
	if err != nil {
		return nil, err
	}
	resp, body := req.ResponseKind(), frame[4:]
	const unsupportedVersion = 35
	if taggedHeader(resp) {
		body = body[1:]
	} else if kmsg.Key(req.Key()) == kmsg.ApiVersions && be.Uint16(body) == unsupportedVersion {
		resp.SetVersion(0)
	}
	return resp, resp.ReadFrom(body)
}
