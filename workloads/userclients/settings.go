// Package userclients is the workload of a user's own traffic. The Java client and librdkafka each
// run producers and consumers with the user's properties, on one topic. They are calm: no member
// leaves, and no transaction is given up. `soak upgrade` reads what they have waited for, and the
// checker real-clients judges what the topic lacks.
//
//	workloads:
//	  user-clients:
//	    producers: [{name: clicks, properties: {acks: "1", compression.type: lz4}}]
//	    consumers: [{name: billing, properties: {max.poll.records: "50"}}]
package userclients

import (
	"context"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"time"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/clientlib"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/english"
	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{Name: "user-clients", New: func() workload.Settings { return new(Settings) }}

// Bounds of a record's value, in bytes. The smallest has room for the record's name.
const (
	SmallestValue = 64
	LargestValue  = 16 << 20
)

// MostClients bounds the producers, and the consumers.
const MostClients = 8

// Settings are the entry user-clients of a scenario's workloads.
type Settings struct {
	Producers, Consumers []Client
	Libraries            []string // none: all
	Java                 string   // the release of the Java client; "": a pinned one
	Smallest, Largest    int      // bytes of a value
}

// Client is a producer or a consumer. Its properties have the Java client's names.
type Client struct {
	Name       string
	Properties map[string]string
}

var clientName = regexp.MustCompile(`^[\w.-]{1,30}$`)

// Fields implements workload.Settings.
func (s *Settings) Fields(o *workload.Fields) {
	clientFields(o, "producers", &s.Producers, Producer)
	clientFields(o, "consumers", &s.Consumers, Consumer)
	workload.Values(o, "libraries", &s.Libraries, func(name string) (string, error) {
		if !slices.Contains(clientlib.Names, name) {
			return "", &yamlfile.Error{Msg: fmt.Sprintf("unknown library %q", name), Hint: "one of " + english.List(clientlib.Names)}
		}
		return name, nil
	})
	o.Text("java", &s.Java, "")
	if s.Java != "" && kafkarelease.Check(s.Java) != nil {
		o.Fail("java", "java: "+kafkarelease.Example, "java: want a release of Kafka")
	}
	workload.Number(o, "smallest", &s.Smallest, 256, SmallestValue, LargestValue)
	workload.Number(o, "largest", &s.Largest, s.Smallest, s.Smallest, LargestValue)
}

func clientFields(o *workload.Fields, field string, clients *[]Client, role Role) {
	yamlfile.List(o, field, string(role), clients, func(o *workload.Fields, c *Client) {
		o.Text("name", &c.Name, "")
		if !clientName.MatchString(c.Name) {
			o.Fail("name", "name: payments", "name: want up to 30 letters, digits, dots and dashes")
		}
		o.Texts("properties", &c.Properties)
		for _, key := range slices.Sorted(maps.Keys(c.Properties)) {
			if why := role.refuses(key, c.Properties[key]); why != "" {
				o.Fail("properties", "docs/upgrade.md lists those that are taken", "properties: %s", why)
			}
		}
	})
	names := map[string]bool{}
	for _, c := range *clients {
		names[c.Name] = true
	}
	if len(names) != len(*clients) || len(names) > MostClients {
		o.Fail(field, "give each a name of its own", "%s: want at most %d, with different names", field, MostClients)
	}
}

func (s *Settings) libraries() []string {
	if len(s.Libraries) == 0 {
		return clientlib.Names
	}
	return slices.Compact(slices.Sorted(slices.Values(s.Libraries)))
}

// On implements workload.Settings.
func (s *Settings) On() bool { return len(s.Producers) > 0 }

// Explain implements workload.Settings.
func (s *Settings) Explain() string {
	return fmt.Sprintf("%s and %s with your properties, in %s; %s",
		english.Plural(len(s.Producers), "producer"), english.Plural(len(s.Consumers), "consumer"),
		english.List(s.libraries()), s.Load())
}

// Load says how much the producers write.
func (s *Settings) Load() string {
	size := strconv.Itoa(s.Smallest)
	if s.Largest > s.Smallest {
		size += " to " + strconv.Itoa(s.Largest)
	}
	return fmt.Sprintf("%d records a second of %s bytes from each producer", time.Second/s.sendEvery(), size)
}

// sendEvery keeps a producer to 25 records and about 500 kB a second, so that a small machine can
// carry several. librdkafka sends a request for each, and a broker serves them one by one: at a
// higher rate they queue up during a restart, which looks like a long pause.
// Each order of magnitude of sizes is equally likely.
func (s *Settings) sendEvery() time.Duration {
	const bytesPerSecond = 500_000
	mean := float64(s.Smallest)
	if s.Largest > s.Smallest {
		mean = float64(s.Largest-s.Smallest) / math.Log(float64(s.Largest)/float64(s.Smallest))
	}
	return min(max(time.Duration(mean/bytesPerSecond*float64(time.Second)), 40*time.Millisecond), time.Second)
}

// Install implements workload.Installing.
func (s *Settings) Install(ctx context.Context, logf func(string, ...any)) error {
	for _, name := range s.libraries() {
		if library := s.Find(ctx, name, logf); library.Missing != "" {
			return &hinted.Problem{Msg: "the workload user-clients needs the library " + name, Hint: library.Missing}
		}
	}
	return nil
}

// Find looks for one of the libraries, and fetches the Java client if need be.
func (s *Settings) Find(ctx context.Context, name string, logf func(string, ...any)) clientlib.Library {
	if name == clientlib.Java && s.Java != "" {
		return clientlib.JavaOf(ctx, s.Java, logf)
	}
	if name == clientlib.Java {
		_ = clientlib.FetchJava(ctx, logf) // Find says what is missing
	}
	return clientlib.Find(ctx, name)
}

// Payloads implements workload.Recording.
func (*Settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindUserClient}}
}
