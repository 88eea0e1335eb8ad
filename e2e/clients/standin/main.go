// Command standin stands between clients and a broker, and treats two client libraries badly. It
// closes the connections of one, and acknowledges one write of the other without passing it on.
//
//	standin -listen 127.0.0.1:9092 -broker 127.0.0.1:9093 -shut librdkafka- -lose java-java-classic
package main

import (
	"encoding/binary"
	"flag"
	"io"
	"log"
	"net"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lostWrite is the number of the write that gets lost. It comes once the library is at work.
const lostWrite = 5

type standIn struct {
	broker, shut, lose string
	writes             atomic.Int64
}

func main() {
	var s standIn
	listen := flag.String("listen", "", "the address for clients")
	flag.StringVar(&s.broker, "broker", "", "the broker's address")
	flag.StringVar(&s.shut, "shut", "", "how the client ids begin whose connections are closed")
	flag.StringVar(&s.lose, "lose", "", "how the client ids begin that lose a write")
	flag.Parse()
	listener, err := net.Listen("tcp", *listen)
	for err == nil {
		var client net.Conn
		if client, err = listener.Accept(); err == nil {
			go s.serve(client)
		}
	}
	log.Fatal(err)
}

// serve passes one request on at a time, as Kafka takes them.
func (s *standIn) serve(client net.Conn) {
	defer client.Close()
	broker, err := net.Dial("tcp", s.broker)
	if err != nil {
		return
	}
	defer broker.Close()
	for {
		frame, err := readFrame(client)
		if err != nil {
			return
		}
		response, isServed := s.respond(frame, broker)
		if !isServed || (response != nil && writeFrame(client, response) != nil) {
			return
		}
	}
}

// respond returns no response to a write with acks=0.
func (s *standIn) respond(frame []byte, broker net.Conn) (response []byte, isServed bool) {
	r := kbin.Reader{Src: frame}
	key, version, correlation, clientID := r.Int16(), r.Int16(), r.Int32(), r.NullableString()
	isFrom := func(prefix string) bool { return clientID != nil && strings.HasPrefix(*clientID, prefix) }
	if isFrom(s.shut) {
		return nil, false
	}
	write := &kmsg.ProduceRequest{Version: version}
	isWrite := key == kmsg.Produce.Int16()
	if isWrite && write.IsFlexible() {
		kmsg.SkipTags(&r)
	}
	if isWrite && write.ReadFrom(r.Src) != nil {
		return nil, false
	}
	if isWrite && isFrom(s.lose) && s.writes.Add(1) == lostWrite {
		return acknowledgement(write, correlation), true
	}
	if writeFrame(broker, frame) != nil {
		return nil, false
	}
	if isWrite && write.Acks == 0 {
		return nil, true
	}
	response, err := readFrame(broker)
	return response, err == nil
}

func acknowledgement(write *kmsg.ProduceRequest, correlation int32) []byte {
	resp := &kmsg.ProduceResponse{Version: write.Version}
	for _, t := range write.Topics {
		topic := kmsg.ProduceResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			partition := kmsg.NewProduceResponseTopicPartition()
			partition.Partition = p.Partition
			topic.Partitions = append(topic.Partitions, partition)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	header := kbin.AppendInt32(nil, correlation)
	if resp.IsFlexible() {
		header = append(header, 0) // no tags
	}
	return resp.AppendTo(header)
}

func readFrame(from io.Reader) ([]byte, error) {
	const longest = 16 << 20
	var size uint32
	if err := binary.Read(from, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	frame := make([]byte, min(size, longest))
	_, err := io.ReadFull(from, frame)
	return frame, err
}

func writeFrame(to io.Writer, frame []byte) error {
	_, err := to.Write(append(kbin.AppendInt32(nil, int32(len(frame))), frame...))
	return err
}
