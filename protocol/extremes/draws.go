package extremes

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"

	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

// mostAtOnce is how many clients may work on one partition, or in one group.
const mostAtOnce = 3

// randomFor draws the same in each attempt of a trial, whichever other values that has. Otherwise a
// bisection would lose its symptom.
func (a *attempt) randomFor(purpose ...any) *rand.Rand {
	return rand.New(rand.NewPCG(a.Seed, uint64(crc32.ChecksumIEEE(fmt.Appendln(nil, purpose...)))))
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func (c *loadClient) oneIn(n int) bool { return c.random.IntN(n) == 0 }

// nameStyle ends the names that drawn clients give their objects. All are lawful, so none has
// a control character.
type nameStyle struct{ ofTopics, ofOthers string }

var nameStyles = []nameStyle{
	{},
	{".a.b", ".a:b"},
	{"_A-b_", " ä:/../%s"},
	{"-0", "-0,\"\\"},
	{strings.Repeat("x", 180), strings.Repeat("x", 1000)},
}

func (a *attempt) nameStyle() nameStyle { return pick(a.randomFor("names"), nameStyles...) }

// atOnce runs a script on several clients. A symptom of one hides the failures of the others.
func (c *loadClient) atOnce(count int, script func(other *loadClient, number int) error) error {
	errs := make([]error, count)
	var running sync.WaitGroup
	for number := range count {
		other := c.newClient()
		other.strict, other.patience = c.strict, c.patience
		other.own = c.own
		other.random = rand.New(rand.NewPCG(c.random.Uint64(), 0))
		running.Go(func() {
			defer other.close()
			errs[number] = script(other, number)
			if s, isSymptom := errors.AsType[*symptom](errs[number]); isSymptom {
				errs[number] = s.shownBy(other.last)
			}
		})
	}
	running.Wait()
	for _, err := range errs {
		if mayFail(err) != nil {
			return err
		}
	}
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// withDrawnMembers lets several members share a new group. Each subscribes to a topic of its own.
func withDrawnMembers(use func(*loadClient, context.Context, string) error) loadScript {
	return func(c *loadClient, ctx context.Context) error {
		group := c.newName("g") + c.nameStyle().ofOthers
		return c.atOnce(2+c.random.IntN(mostAtOnce-1), func(member *loadClient, _ int) error {
			return member.asNewMembers(ctx, func() error { return use(member, ctx, group) })
		})
	}
}

var codecNames = map[int8]string{
	decompress.Gzip: "gzip", decompress.Snappy: "snappy", decompress.LZ4: "lz4", decompress.Zstd: "zstd",
}

// drawTopicKind draws each property of a topic by itself.
func (c *loadClient) drawTopicKind() map[string]string {
	configs := map[string]string{}
	switch retention := c.random.IntN(4); {
	case retention == 0:
		maps.Copy(configs, compactedSoon())
		configs["cleanup.policy"] = pick(c.random, "compact", "compact,delete")
	case retention == 1:
		configs["segment.ms"] = fmt.Sprint(shortPeriod.Milliseconds())
	case c.Tiered:
		maps.Copy(configs, tieredSoon())
	}
	if c.oneIn(3) {
		configs["message.timestamp.type"] = "LogAppendTime"
	}
	if c.oneIn(3) {
		configs["compression.type"] = pick(c.random, "uncompressed", codecNames[pick(c.random, codecs...)])
	}
	return configs
}

// createDrawnTopic gives the topic the client's own value, if it has one. A server that refuses the
// kind gets an ordinary topic.
func (c *loadClient) createDrawnTopic(ctx context.Context) (l *writtenTopic, kind map[string]string, err error) {
	kind = c.drawTopicKind()
	partitions := pick[int32](c.random, 1, 1, 3)
	replicas := int16(len(c.nodes.Brokers()))
	configs := maps.Clone(kind)
	if c.own != nil {
		configs[c.own.Key] = c.own.Text
	}
	name := c.newName("t") + c.nameStyle().ofTopics
	l, err = c.create(ctx, request.NewTopic(name, partitions, replicas, request.SortedConfigs(configs)...))
	if isRefusal(err) {
		l, err = c.createTopic(ctx, c.nodes.Brokers())
		return l, nil, err
	}
	if err == nil {
		l.Partition, l.keepsAll = partitions-1, configs["cleanup.policy"] == ""
	}
	return l, kind, err
}

// useDrawnWrites lets drawn writers meet on a drawn topic.
func (c *loadClient) useDrawnWrites(ctx context.Context) error {
	l, _, err := c.createDrawnTopic(ctx)
	if err != nil {
		return err
	}
	if err := c.writeDrawn(ctx, l); err != nil {
		return err
	}
	return c.keepRecords(ctx, l)
}
