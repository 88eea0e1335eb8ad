// Command forgetful is a Kafka server of one node that stores records in one of several styles.
// With -careless it leaves out the one sync that its style needs. Tests run it as a black box, to
// show that a power loss finds that sync, and accuses no server that makes it.
package main

import (
	"encoding/binary"
	"flag"
	"io"
	"log"
	"maps"
	"net"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// versions are the newest that it speaks of each request.
var versions = map[kmsg.Key]int16{
	kmsg.Produce:      7,
	kmsg.Fetch:        10,
	kmsg.ListOffsets:  3,
	kmsg.Metadata:     7,
	kmsg.ApiVersions:  3,
	kmsg.CreateTopics: 4,
}

// server has topics of one partition each.
type server struct {
	storage
	self kmsg.MetadataResponseBroker

	mu   sync.Mutex
	logs map[string]*partitionLog
}

func main() {
	var s server
	flag.StringVar(&s.data, "data", "", "the data folder")
	flag.StringVar(&s.style, "style", "append", "how it stores records: see log_linux.go")
	flag.BoolVar(&s.careless, "careless", false, "leave a sync out")
	listen := flag.String("listen", "", "the address to listen at")
	advertise := flag.String("advertise", "", "the address for clients")
	flag.Parse()

	host, port, err := net.SplitHostPort(*advertise)
	check(err)
	number, err := strconv.Atoi(port)
	check(err)
	s.self = kmsg.MetadataResponseBroker{NodeID: 1, Host: host, Port: int32(number)}
	s.logs = s.openAll()
	listener, err := net.Listen("tcp", *listen)
	check(err)
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	go func() {
		for {
			conn, err := listener.Accept()
			check(err)
			go s.serve(conn)
		}
	}()
	log.Print("started")
	<-stop
}

// check ends the server at any error, which is always right for a disk's.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (s *server) serve(conn net.Conn) {
	defer conn.Close()
	for {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil || size < 10 || size > 1<<24 {
			return
		}
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		resp := s.respond(frame)
		if resp == nil {
			return
		}
		out := resp.AppendTo(append(make([]byte, 4), frame[4:8]...))
		binary.BigEndian.PutUint32(out, uint32(len(out)-4))
		if _, err := conn.Write(out); err != nil {
			return
		}
	}
}

// respond returns nil for a request that it does not know.
func (s *server) respond(frame []byte) kmsg.Response {
	key, version := kmsg.Key(binary.BigEndian.Uint16(frame)), int16(binary.BigEndian.Uint16(frame[2:]))
	if key == kmsg.ApiVersions {
		return apiVersions(version)
	}
	clientID := max(0, int(int16(binary.BigEndian.Uint16(frame[8:]))))
	if newest, known := versions[key]; !known || version > newest || 10+clientID > len(frame) {
		return nil
	}
	req := key.Request()
	req.SetVersion(version)
	if req.ReadFrom(frame[10+clientID:]) != nil {
		return nil
	}
	if _, fetches := req.(*kmsg.FetchRequest); fetches {
		time.Sleep(20 * time.Millisecond) // instead of waiting for records
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var resp kmsg.Response
	switch req := req.(type) {
	case *kmsg.MetadataRequest:
		resp = s.metadata(req)
	case *kmsg.CreateTopicsRequest:
		resp = s.createTopics(req)
	case *kmsg.ProduceRequest:
		resp = s.produce(req)
	case *kmsg.FetchRequest:
		resp = s.fetch(req)
	case *kmsg.ListOffsetsRequest:
		resp = s.listOffsets(req)
	}
	resp.SetVersion(version)
	return resp
}

func apiVersions(version int16) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.Version = version
	if version > versions[kmsg.ApiVersions] {
		resp.Version, resp.ErrorCode = 0, kerr.UnsupportedVersion.Code
	}
	for _, key := range slices.Sorted(maps.Keys(versions)) {
		resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: versions[key]})
	}
	return resp
}

func (s *server) find(topic string, partition int32) (l *partitionLog, errorCode int16) {
	if s.logs[topic] == nil || partition != 0 {
		return nil, kerr.UnknownTopicOrPartition.Code
	}
	return s.logs[topic], 0
}

func (s *server) metadata(req *kmsg.MetadataRequest) kmsg.Response {
	resp := kmsg.NewPtrMetadataResponse()
	resp.Brokers, resp.ControllerID, resp.ClusterID = []kmsg.MetadataResponseBroker{s.self}, 1, kmsg.StringPtr("forgetful")
	var names []string
	for _, t := range req.Topics {
		names = append(names, *t.Topic)
	}
	if req.Topics == nil {
		names = slices.Sorted(maps.Keys(s.logs))
	}
	for _, name := range names {
		t := kmsg.MetadataResponseTopic{Topic: &name}
		if _, t.ErrorCode = s.find(name, 0); t.ErrorCode == 0 {
			t.Partitions = []kmsg.MetadataResponseTopicPartition{{Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}}
		}
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}

func (s *server) createTopics(req *kmsg.CreateTopicsRequest) kmsg.Response {
	resp := kmsg.NewPtrCreateTopicsResponse()
	for _, t := range req.Topics {
		result := kmsg.CreateTopicsResponseTopic{Topic: t.Topic}
		switch {
		case s.logs[t.Topic] != nil:
			result.ErrorCode = kerr.TopicAlreadyExists.Code
		case t.NumPartitions > 1:
			result.ErrorCode = kerr.InvalidPartitions.Code
		case !req.ValidateOnly:
			s.logs[t.Topic] = s.open(t.Topic)
		}
		resp.Topics = append(resp.Topics, result)
	}
	return resp
}

func (s *server) produce(req *kmsg.ProduceRequest) kmsg.Response {
	resp := kmsg.NewPtrProduceResponse()
	for _, t := range req.Topics {
		topic := kmsg.ProduceResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			result := kmsg.NewProduceResponseTopicPartition()
			result.Partition = p.Partition
			var l *partitionLog
			if l, result.ErrorCode = s.find(t.Topic, p.Partition); l != nil {
				result.BaseOffset, result.LogStartOffset = l.next, 0
				l.append(p.Records)
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

func (s *server) fetch(req *kmsg.FetchRequest) kmsg.Response {
	resp := kmsg.NewPtrFetchResponse()
	for _, t := range req.Topics {
		topic := kmsg.FetchResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			result := kmsg.FetchResponseTopicPartition{Partition: p.Partition, RecordBatches: []byte{}}
			var l *partitionLog
			if l, result.ErrorCode = s.find(t.Topic, p.Partition); l != nil {
				result.HighWatermark, result.LastStableOffset = l.next, l.next
				result.RecordBatches = l.from(p.FetchOffset)
			}
			if l != nil && p.FetchOffset > l.next {
				result.ErrorCode = kerr.OffsetOutOfRange.Code
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

func (s *server) listOffsets(req *kmsg.ListOffsetsRequest) kmsg.Response {
	const latest = -1
	resp := kmsg.NewPtrListOffsetsResponse()
	for _, t := range req.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			result := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Timestamp: -1}
			var l *partitionLog
			if l, result.ErrorCode = s.find(t.Topic, p.Partition); l != nil && p.Timestamp == latest {
				result.Offset = l.next
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
