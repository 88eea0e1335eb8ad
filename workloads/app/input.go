package app

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/text/hinted"
	"soak/workloads/app/internal/token"
)

const (
	maxSample     = 512 << 10 // also of a whole record, once its placeholders are filled
	maxSamples    = 16
	maxKeys       = 10_000
	invalidEvery  = 5
	defaultSample = `{"id":"` + token.Short + `"}`
	defaultKey    = "key-" + token.Key
)

// input says what the records of a test are made of.
type input struct {
	samples   []sample
	key       token.Sample
	headers   map[string]token.Sample
	keys      int
	onlyUUIDs bool
	largest   int // bytes of a record
}

type sample struct {
	topic   string // "": each input that has none of its own
	file    string // "": the default
	content []byte // as the file has it
	value   token.Sample
	invalid bool
}

func (t *Test) readInput() error {
	c, in := &t.c, &t.input
	if err := t.readKeys(); err != nil {
		return err
	}
	in.headers = map[string]token.Sample{}
	for name, value := range c.Headers {
		if name == "" {
			return problem("as in --header type=order", "--header: the name is missing")
		}
		in.headers[name] = token.Text(value)
	}
	valid := slices.DeleteFunc(slices.Concat([]string{c.Sample}, c.Samples), func(file string) bool { return file == "" })
	if n := len(valid) + len(c.Invalid); n > maxSamples {
		return problem("give fewer", "%d samples: want at most %d", n, maxSamples)
	}
	for i, word := range slices.Concat(valid, c.Invalid) {
		if err := t.readSample(word, i >= len(valid)); err != nil {
			return err
		}
	}
	if c.Write != "" || slices.ContainsFunc(c.Inputs, func(topic string) bool { return in.of(topic, false) == nil }) {
		in.samples = append(in.samples, sample{value: token.Text(cmp.Or(c.Write, defaultSample))})
		if err := t.checkRecord(in.samples[len(in.samples)-1], "--key and --header"); err != nil {
			return err
		}
	}
	for i, s := range in.samples {
		if s.invalid && c.Join && s.topic != "" && s.topic != c.Inputs[0] {
			return problem("name "+s.topic+" first in --input", "with --join, only the first input gets invalid records")
		}
		if !slices.ContainsFunc(c.Inputs, func(topic string) bool { return slices.Contains(in.of(topic, s.invalid), i) }) && s.file != "" {
			return problem("leave it out", "no input takes %s, as each has a sample of its own", s.file)
		}
	}
	in.onlyUUIDs = c.Count == "" && !slices.ContainsFunc(in.samples, func(s sample) bool {
		return !s.invalid && slices.ContainsFunc(in.parts(s), func(p token.Sample) bool { return p.Has(token.Short, token.Fixed) })
	})
	return nil
}

func (t *Test) readKeys() error {
	c, in := &t.c, &t.input
	key, lanes := c.Key, c.Partitions
	if c.Write != "" {
		key, lanes = c.Write, 1
	}
	if in.keys = c.Keys; c.Keys == 0 && ((c.Ordered || c.Count != "") && key == "" || strings.Contains(key, token.Key) && (c.Ordered || c.Write == "")) {
		in.keys = 2 * lanes
	}
	switch {
	case key == "" && in.keys > 0:
		key = defaultKey
	case key == "" && c.Join:
		key = token.Short
	}
	switch text := token.Text(key); {
	case c.Join && len(c.Inputs) < 2:
		return problem("--input orders,payments", "--join needs two inputs or more")
	case c.Keys != 0 && (c.Keys < lanes || c.Keys > maxKeys):
		return problem("each partition needs a key", "--keys %d: want %d to %d", c.Keys, lanes, maxKeys)
	case in.keys > 0 && !text.Has(token.Key):
		return problem("as in --key 'customer-{key}'", "--keys needs {key} in --key or --write")
	case c.Count != "" && (in.keys == 0 || text.Has(token.Number) || text.HasTime()):
		return problem("as in --key 'customer-{key}'", "--count needs keys that repeat, and differ only in {key}")
	case c.Write != "":
	case (in.keys > 0 || c.Ordered) && text.HasToken():
		return problem("as in --key 'customer-{key}'", "a --key with a token never repeats, so it excludes --keys and --ordered")
	case key != "":
		in.key = text
	}
	return nil
}

func (t *Test) readSample(word string, invalid bool) (err error) {
	s, flag := sample{file: word, invalid: invalid}, "--sample"
	if invalid {
		flag = "--invalid"
	}
	if topic, file, has := strings.Cut(word, "="); has && slices.Contains(t.c.Inputs, topic) {
		if _, err := os.Stat(word); err != nil { // a file may have such a name
			s.topic, s.file = topic, file
		}
	}
	if s.content, err = readAtMost(s.file, maxSample); err != nil {
		return &hinted.Problem{Msg: "reading " + flag, Err: err, Hint: "name a file with the value of one input record, or give TOPIC=FILE for one of the inputs"}
	}
	if s.value, err = token.ParseSample(s.content); err != nil {
		return problem(hintToken, "%s %s: %v", flag, s.file, err)
	}
	t.input.samples = append(t.input.samples, s)
	return t.checkRecord(s, flag+" "+s.file)
}

const hintToken = "write {token} or {uuid} into a field that reaches the output; in Avro or Protobuf, write " + token.Fixed + " or " + token.FixedUUID

func (t *Test) checkRecord(s sample, name string) error {
	parts, size := t.input.parts(s), 0
	for _, p := range parts {
		size += len(p.With(token.PrefixOf("").Values(maxTokens, t.input.keys).At(time.Now())))
	}
	t.input.largest = max(t.input.largest, size)
	switch owed := t.c.Count == "" && (!s.invalid || t.c.DeadLetters != ""); {
	case owed && !slices.ContainsFunc(parts, token.Sample.HasToken):
		return problem(hintToken, "%s: it has no placeholder for the token", name)
	case size > maxSample:
		return problem("give a smaller one", "%s: with its placeholders filled, the record has %d KiB: want at most %d", name, size>>10, maxSample>>10)
	}
	return nil
}

func readAtMost(path string, most int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, most+1))
	if int64(len(data)) > most {
		err = fmt.Errorf("%s is larger than %d KiB", path, most>>10)
	}
	return data, err
}

// Samples are the contents of all the files, in the order of their flags. One that holds a secret
// is nil.
func (t *Test) Samples() (valid, invalid [][]byte) {
	for _, s := range t.input.samples {
		if s.invalid {
			invalid = append(invalid, t.shareable(s.content))
		} else if s.file != "" {
			valid = append(valid, t.shareable(s.content))
		}
	}
	return valid, invalid
}

func (in *input) parts(s sample) []token.Sample {
	return append(slices.Collect(maps.Values(in.headers)), in.key, s.value)
}

// hasTokens is false only if counts are followed, which need none.
func (in *input) hasTokens() bool {
	return !slices.ContainsFunc(in.samples, func(s sample) bool {
		return !s.invalid && !slices.ContainsFunc(in.parts(s), token.Sample.HasToken)
	})
}

// of lists the samples of a topic, by their indexes.
func (in *input) of(topic string, invalid bool) (indexes []int) {
	for _, owner := range []string{topic, ""} {
		for i, s := range in.samples {
			if s.topic == owner && s.invalid == invalid {
				indexes = append(indexes, i)
			}
		}
		if indexes != nil {
			break
		}
	}
	return indexes
}

// owedSamples counts those that the calm phase must show. In a join, the first input's count.
func (in *input) owedSamples(c *Config) int {
	topics, owed := c.Inputs, map[int]bool{}
	if c.Join {
		topics = topics[:1]
	}
	for _, topic := range topics {
		for _, i := range slices.Concat(in.of(topic, false), in.of(topic, true)) {
			if !in.samples[i].invalid || c.DeadLetters != "" {
				owed[i] = true
			}
		}
	}
	return max(1, len(owed))
}

// choice is what one record is made of.
type choice struct{ sample, key int }

// choose makes the record with this turn in a partition, of so many. Each key belongs to one
// partition, and comes twice in a row, so that a batch has it twice.
func (in *input) choose(topic string, partition, partitions, turn int, mayBeInvalid bool) (c choice) {
	valid, invalid := in.of(topic, false), in.of(topic, true)
	switch n := turn + partition; {
	case invalid == nil || !mayBeInvalid:
		c.sample = valid[n%len(valid)]
	case n%invalidEvery == invalidEvery-1:
		c.sample = invalid[n/invalidEvery%len(invalid)]
	default:
		c.sample = valid[(n-n/invalidEvery)%len(valid)]
	}
	if in.keys > 0 {
		own := (in.keys - partition + partitions - 1) / partitions
		c.key = 1 + partition + turn/2%own*partitions
	}
	return c
}

func (in *input) record(sample int, v token.Values) *kgo.Record {
	r := &kgo.Record{Key: in.key.With(v), Value: in.samples[sample].value.With(v)}
	for _, name := range slices.Sorted(maps.Keys(in.headers)) {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: in.headers[name].With(v)})
	}
	return r
}
