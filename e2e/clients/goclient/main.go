// Command goclient uses a Go client library for Kafka and prints what it sees of a cluster, a line each. Addresses, ids and times are left out, so
// that two clusters can be compared.
//
//	goclient franz-go|kafka-go check BOOTSTRAP TOPIC
//	goclient franz-go|kafka-go load BOOTSTRAP TOPIC SECONDS
//	goclient franz-go|kafka-go obey BOOTSTRAP
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// library is what both can do.
type library interface {
	create(ctx context.Context, topic string, partitions int, configs map[string]string) error
	config(ctx context.Context, topic, key string) (string, error)
	// produce writes values of given times to partition 0, and returns the offset of the first.
	produce(ctx context.Context, topic, codec string, values []string, at []time.Time) (int64, error)
	// write writes a value some time, and tells what became of it. flush waits for all.
	write(ctx context.Context, topic string, partition int, value string, done func(error))
	flush(ctx context.Context) error
	read(ctx context.Context, topic string, partition int) ([]record, error)
	offsetAt(ctx context.Context, topic string, at time.Time) (int64, error)
	ends(ctx context.Context, topic string, partition int) (first, next int64, err error)
	remove(ctx context.Context, topic string) error
	// reason names a broker's error as the protocol does.
	reason(err error) string
}

type record struct {
	Offset int64
	Value  string
}

func main() {
	if len(os.Args) == 4 && os.Args[2] == "obey" {
		if err := obey(os.Args[1], strings.Split(os.Args[3], ",")); err != nil {
			fail(err)
		}
		return
	}
	if len(os.Args) < 5 || len(os.Args) < 6 && os.Args[2] == "load" {
		fail(fmt.Errorf("usage: goclient franz-go|kafka-go check|load|obey BOOTSTRAP [TOPIC [SECONDS]]"))
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	var l library
	var err error
	if addrs := strings.Split(os.Args[3], ","); os.Args[1] == "franz-go" {
		l, err = newFranz(addrs)
	} else {
		l = newSegment(addrs)
	}
	if err == nil && os.Args[2] == "load" {
		err = load(ctx, l, os.Args[4], os.Args[5])
	} else if err == nil {
		check(ctx, l, os.Args[4])
	}
	if err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "error:", err)
	os.Exit(1)
}

func check(ctx context.Context, l library, topic string) {
	say := func(step string, result any, err error) {
		if err != nil {
			result = l.reason(err)
		}
		fmt.Printf("%s: %v\n", step, result)
	}
	say("create", "ok", l.create(ctx, topic, 3, map[string]string{"retention.ms": "-1"}))
	say("create again", "ok", l.create(ctx, topic, 3, nil))
	awaitLeaders(ctx, l, topic, 3)
	value, err := l.config(ctx, topic, "retention.ms")
	say("read a config", value, err)
	at := []time.Time{time.UnixMilli(1000), time.UnixMilli(2000), time.UnixMilli(3000)}
	for _, codec := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
		offset, err := l.produce(ctx, topic, codec, []string{codec + "1", codec + "2", codec + "3"}, at)
		say("produce with "+codec, offset, err)
	}
	for p := range 2 {
		found, err := l.read(ctx, topic, p)
		say(fmt.Sprintf("read partition %d", p), found, err)
	}
	for _, ms := range []int64{0, 2500, 3001} {
		offset, err := l.offsetAt(ctx, topic, time.UnixMilli(ms))
		say(fmt.Sprintf("offset at %d", ms), offset, err)
	}
	first, next, err := l.ends(ctx, topic, 0)
	say("ends", []int64{first, next}, err)
	say("delete", "ok", l.remove(ctx, topic))
}

// awaitLeaders returns when each leader of a new topic knows that it leads. Brokers act on copies of the metadata, which may lag, and not every call
// of the libraries tries again.
func awaitLeaders(ctx context.Context, l library, topic string, partitions int) {
	for p := 0; p < partitions && ctx.Err() == nil; {
		if _, _, err := l.ends(ctx, topic, p); err != nil {
			time.Sleep(100 * time.Millisecond)
			continue
		}
		p++
	}
}

// load writes for so many seconds and looks for all that was acknowledged.
func load(ctx context.Context, l library, topic, seconds string) error {
	const partitions = 6
	length, err := strconv.Atoi(seconds)
	if err != nil {
		return err
	}
	if err := l.create(ctx, topic, partitions, nil); err != nil {
		return err
	}
	awaitLeaders(ctx, l, topic, partitions)
	fmt.Println("writing")
	var mu sync.Mutex
	acked := map[string]bool{}
	for i, end := 0, time.Now().Add(time.Duration(length)*time.Second); time.Now().Before(end); i++ {
		value := fmt.Sprint("v", i)
		l.write(ctx, topic, i%partitions, value, func(err error) {
			if err == nil {
				mu.Lock()
				acked[value] = true
				mu.Unlock()
			}
		})
		time.Sleep(time.Millisecond)
	}
	if err := l.flush(ctx); err != nil {
		return err
	}
	found := map[string]int{}
	for p := range partitions {
		records, err := readBack(ctx, l, topic, p)
		if err != nil {
			return err
		}
		for _, r := range records {
			found[r.Value]++
		}
	}
	lost, twice := 0, 0
	for v := range acked {
		if found[v] == 0 {
			lost++
		}
	}
	for _, n := range found {
		if n > 1 {
			twice++
		}
	}
	fmt.Printf("enough: %v, lost: %d, twice: %d\n", len(acked) > 100*length, lost, twice)
	return nil
}

// readBack tries a few times. Leaders move back to a node that has returned, and kafka-go does not
// repeat a request for offsets.
func readBack(ctx context.Context, l library, topic string, partition int) (records []record, err error) {
	for range 10 {
		if records, err = l.read(ctx, topic, partition); err == nil {
			break
		}
		fmt.Fprintf(os.Stderr, "reading partition %d: %v\n", partition, err)
		time.Sleep(500 * time.Millisecond)
	}
	return records, err
}
