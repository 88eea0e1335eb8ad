package wire

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
)

// versionsRead are the versions of a body that this package reads: requests from clients, and either from brokers.
func versionsRead(m message, client bool) []int16 {
	var out []int16
	if v, ok := api.Find(m.Key()); ok && client {
		for n := v.Min; n <= v.Max; n++ {
			out = append(out, n)
		}
	}
	forwarded := slices.Contains(peerKeys, kmsg.Key(m.Key()))
	if v := peerVersion(m); forwarded && !slices.Contains(out, v) {
		out = append(out, v)
	}
	return out
}

func TestWalkAgreesWithEncoder(t *testing.T) {
	try := func(name string, m message, client bool) {
		rng := rand.New(rand.NewPCG(1, uint64(m.Key())))
		for _, version := range versionsRead(m, client) {
			for range 50 {
				f := filled(rng, m)
				f.SetVersion(version)
				body := f.AppendTo(nil)
				rest, err := checkBody(f, body)
				if err != nil || rest != 0 {
					t.Fatalf("%s %s version %d: %d bytes left, error %v", name, kmsg.NameForKey(m.Key()), version, rest, err)
				}
				for cut := range min(len(body), 60) {
					if _, err := checkBody(f, body[:len(body)-1-cut]); err == nil {
						t.Fatalf("%s %s version %d: holds without its last %d bytes", name, kmsg.NameForKey(m.Key()), version, cut+1)
					}
				}
			}
		}
	}
	for _, v := range api.Versions {
		try("request", kmsg.RequestForKey(v.Key), true)
	}
	for _, key := range peerKeys {
		try("request", key.Request(), false)
		try("response", key.Response(), false)
	}
}

func TestOnlyAFetchMayHaveAFloorInEachOfManyPartitions(t *testing.T) {
	var floor, other kmsg.Tags
	api.SetOffsetTag(&floor, api.FloorTag, 7)
	api.SetOffsetTag(&other, api.EverywhereTag, 7)
	request := func(tags kmsg.Tags) message {
		partitions := slices.Repeat([]kmsg.FetchRequestTopicPartition{{UnknownTags: tags}}, maxTags+1)
		return &kmsg.FetchRequest{Version: 12, Topics: []kmsg.FetchRequestTopic{{Partitions: partitions}}}
	}
	answered := slices.Repeat([]kmsg.FetchResponseTopicPartition{{UnknownTags: other}}, maxTags+1)
	topics := slices.Repeat([]kmsg.FetchRequestTopic{{UnknownTags: floor}}, maxTags+1)
	for name, c := range map[string]struct {
		m    message
		want error
	}{
		"floors":           {request(floor), nil},
		"a response's tag": {request(other), errTags},
		"in a response":    {&kmsg.FetchResponse{Version: 12, Topics: []kmsg.FetchResponseTopic{{Partitions: answered}}}, nil},
		"in topics":        {&kmsg.FetchRequest{Version: 12, Topics: topics}, errTags},
	} {
		if _, err := checkBody(c.m, c.m.AppendTo(nil)); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// A few bytes must not make the decoder allocate or loop by what they claim.
func TestWalkRefusesClaims(t *testing.T) {
	huge := []byte{0xff, 0xff, 0xff, 0xff, 0x07} // a compact length of 2³¹−2
	for _, c := range []struct {
		name    string
		version int16
		body    []byte
		want    error
	}{
		{"elements beyond the budget", 9, huge, errElements},
		{"elements within the budget that are not there", 9, []byte{0x80, 0x80, 0x02}, errShort},
		{"tagged fields", 9, append([]byte{1, 0, 0, 0}, huge...), errTags},
		{"a tagged field's size", 9, append([]byte{1, 0, 0, 0, 1, 1}, huge...), errShort},
		{"a varint of more than 32 bits", 9, bytes.Repeat([]byte{0xff}, 12), errShort},
		{"a varint of 35 bits", 9, []byte{0xff, 0xff, 0xff, 0xff, 0x7f}, errLength},
		{"a negative array", 1, []byte{0xff, 0xff, 0xff, 0xff}, nil},
		{"a plain array", 1, []byte{0x7f, 0xff, 0xff, 0xff}, errElements},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := checkBody(&kmsg.MetadataRequest{Version: c.version}, c.body); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}
