package kafka_test

import (
	"fmt"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetched is a broker's answer for one partition of a fetch.
type fetched struct {
	*kmsg.FetchResponseTopicPartition
	broker   int
	consumer bool // else the final read asked
}

// falsifier is a proxy in front of one broker that changes its answers to fetches.
type falsifier struct {
	t       *testing.T
	broker  int
	addr    string
	falsify func(fetched)
}

// listen serves until the test ends, and returns the proxy's address.
func (f falsifier) listen() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		f.t.Fatal(err)
	}
	var serving sync.WaitGroup
	f.t.Cleanup(func() {
		l.Close()
		serving.Wait()
	})
	serving.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { f.serve(client) })
		}
	})
	return l.Addr().String()
}

// serve handles one request at a time, as Kafka does.
func (f falsifier) serve(client net.Conn) {
	defer client.Close()
	broker, err := net.Dial("tcp", f.addr)
	if err != nil {
		return
	}
	defer broker.Close()
	for {
		request, err := readFrame(client)
		if err != nil || writeFrame(broker, request) != nil {
			return
		}
		answer, err := readFrame(broker)
		if err != nil {
			return
		}
		if answer, err = f.change(request, answer); err != nil {
			f.t.Error(err)
			return
		}
		if writeFrame(client, answer) != nil {
			return
		}
	}
}

func (f falsifier) change(request, answer []byte) ([]byte, error) {
	header := kbin.Reader{Src: request}
	if header.Int16() != kmsg.Fetch.Int16() {
		return answer, nil
	}
	req := kmsg.FetchRequest{Version: header.Int16()}
	header.Int32()          // correlation id
	header.NullableString() // client id
	body := 4               // after the answer's correlation id
	if req.IsFlexible() {
		kmsg.SkipTags(&header)
		body++
	}
	if err := req.ReadFrom(header.Src); err != nil {
		return nil, fmt.Errorf("decoding a fetch: %w", err)
	}
	resp := kmsg.FetchResponse{Version: req.Version}
	if err := resp.ReadFrom(answer[body:]); err != nil {
		return nil, fmt.Errorf("decoding the answer to a fetch: %w", err)
	}
	for _, topic := range resp.Topics {
		for i := range topic.Partitions {
			f.falsify(fetched{&topic.Partitions[i], f.broker, req.ReplicaID == -1})
		}
	}
	return resp.AppendTo(answer[:body:body]), nil
}

func readFrame(r io.Reader) ([]byte, error) {
	size := kbin.Reader{Src: make([]byte, 4)}
	if _, err := io.ReadFull(r, size.Src); err != nil {
		return nil, err
	}
	frame := make([]byte, size.Uint32())
	_, err := io.ReadFull(r, frame)
	return frame, err
}

func writeFrame(w io.Writer, frame []byte) error {
	_, err := w.Write(kbin.AppendBytes(nil, frame))
	return err
}
