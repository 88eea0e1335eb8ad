package app

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/text/hinted"
	"soak/workloads/app/internal/token"
)

const maxPreload = 16 << 20

// preload is a file of records that a topic has before the application starts.
type preload struct {
	topic   string
	content []byte
}

// readPreloads also adds their topics to those that are created.
func (t *Test) readPreloads() error {
	const example = "as in --preload rates=rates.txt, with a record in each line, and a tab behind its key"
	for _, word := range t.c.Preload {
		topic, file, has := strings.Cut(word, "=")
		switch {
		case !has:
			return problem(example, "--preload needs a topic")
		case slices.Contains(t.c.Inputs, topic) || slices.Contains(t.c.Outputs, topic):
			return problem("name a topic that is no --input and no --output", "--preload: Soak follows the records of %s", topic)
		case !slices.Contains(t.c.Topics, topic):
			t.c.Topics = append(slices.Clip(t.c.Topics), topic)
		}
		content, err := readAtMost(file, maxPreload)
		if err != nil {
			return &hinted.Problem{Msg: "reading --preload", Err: err, Hint: example}
		}
		if len(bytes.TrimSpace(content)) == 0 {
			return problem(example, "--preload %s: the file has no record", file)
		}
		t.preloads = append(t.preloads, preload{topic, content})
	}
	return nil
}

// Preloads are the contents of the files of Preload. One that holds a secret is nil.
func (t *Test) Preloads() (contents [][]byte) {
	for _, p := range t.preloads {
		contents = append(contents, t.shareable(p.content))
	}
	return contents
}

// records takes a binary file for one record, and else each line that is not empty.
func (p preload) records(v token.Values) (all []*kgo.Record) {
	text, err := token.ParseSample(p.content)
	if err != nil || text.Binary() {
		return []*kgo.Record{{Topic: p.topic, Value: p.content}}
	}
	for line := range bytes.Lines(text.With(v)) {
		record := &kgo.Record{Topic: p.topic, Value: bytes.TrimRight(line, "\r\n")}
		if len(record.Value) == 0 {
			continue
		}
		if key, value, has := bytes.Cut(record.Value, []byte("\t")); has {
			record.Key, record.Value = key, value
		}
		all = append(all, record)
	}
	return all
}

// preload places keys as Java's client does.
func (r *trial) preload() error {
	ctx, cancel := context.WithTimeout(r.ctx, adminWithin)
	defer cancel()
	for _, p := range r.preloads {
		if err := r.admin.client.ProduceSync(ctx, p.records(r.tokens.Values(0, 0).At(r.now()))...).FirstErr(); err != nil {
			return &gaveUp{fmt.Sprintf("the cluster refuses the records for %s: %v", p.topic, err), "give --preload smaller records"}
		}
	}
	return nil
}
