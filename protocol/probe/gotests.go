package probe

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/internal/gotest"
)

// Expectations may have these values. A test takes them from its own responses.
type (
	// writtenAt is the offset of a record of the probe, or the one after its batch.
	writtenAt int64
	// fieldOf is a field of the response to the last request or an earlier one, plus a number.
	fieldOf struct {
		request *sentRequest
		field   string
		plus    int64
	}
)

// inPartition is the path of a field of the one partition that a request has named.
func inPartition(rest ...any) gotest.Path {
	return append(gotest.Path{"Topics", 0, "Partitions", 0}, rest...)
}

func equals(path gotest.Path, value any) gotest.Expect {
	return gotest.Expect{That: gotest.Field, Path: path, Value: value}
}

func isNot(path gotest.Path, value any) gotest.Expect {
	return gotest.Expect{That: gotest.Field, Path: path, Value: value, Not: true}
}

func counts(path gotest.Path, n int) gotest.Expect {
	return gotest.Expect{That: gotest.Count, Path: path, Value: n}
}

func answers(codes ...int16) gotest.Expect { return gotest.Expect{That: gotest.Code, Codes: codes} }

// expectation is what Kafka does with the request that has decided a check.
func (f *finding) expectation(resp kmsg.Response) gotest.Expect {
	switch {
	case f.expect != nil:
		return *f.expect
	case resp == nil:
		return gotest.Expect{That: gotest.Responds}
	case len(f.refusals) > 0:
		return answers(f.refusals...)
	case f.code != 0:
		return answers(0)
	}
	// Kafka's response is right, so it is not this one. Its items say more than its header.
	for _, name := range []string{"Groups", "Topics", "ApiKeys"} {
		list := gotest.Path{name}
		if (gotest.Path{name, 0}).In(resp) != nil {
			return isNot(list, list.In(resp))
		}
	}
	return isNot(nil, resp)
}

// testCase is what a wrong result's test is written from.
type testCase struct {
	finding *finding
	last    *sentRequest
}

// writeTests gives each wrong result its steps, and the report a file with their tests.
func (r *Report) writeTests() {
	var tests []gotest.Test
	for i := range r.Results {
		x := &r.Results[i]
		if x.Outcome != Wrong || x.testCase.last == nil {
			continue
		}
		test, shown := x.testCase.test()
		test.Name, test.Comment = x.Name, fmt.Sprintf("%s, %s: %s. Kafka: %s.", x.Area, x.Check, x.Why, x.Kafka)
		if len(x.Versions) > 0 {
			test.Name += fmt.Sprint(" v", slices.Max(x.Versions))
		}
		if slices.ContainsFunc(tests, func(other gotest.Test) bool { return other.Name == test.Name }) {
			test.Name += fmt.Sprint(" no ", len(tests))
		}
		if _, err := gotest.Write(test); err != nil {
			r.Notes = append(r.Notes, err.Error())
			continue
		}
		x.Test, x.Steps, tests = test.Function(), shown, append(tests, test)
	}
	if tests != nil {
		r.Tests, _ = gotest.Write(tests...) // each could be written alone
	}
}

func (c testCase) test() (test gotest.Test, shown []string) {
	t, f, last := c.last.trial, c.finding, c.last
	journal := t.journal.all()
	expect := f.expectation(last.Response)
	var required *trial // whose value the expectation has
	if earlier, is := expect.Value.(fieldOf); is {
		required = earlier.request.trial
	}
	if f.offset != nil {
		last = cmp.Or(fetchOf(journal, last, *f.offset), last)
		if write := writeAt(journal[:slices.Index(journal, last)], last, *f.offset); write != nil {
			required = write.trial
		}
	}
	sent := append(preparing(journal, last, required), last)
	b := testBuilder{steps: map[*sentRequest]*gotest.Step{}}
	for _, s := range sent {
		b.add(s, last)
		shown = append(shown, s.shown.request, "  -> "+s.shown.response)
	}
	b.steps[last].Final = f.refusals
	test = gotest.Test{Prefix: t.Prefix, Began: t.started, Brokers: t.brokerIDs(), Steps: b.list, Expect: expect}
	test.Expect.Value = b.linked(test.Expect.Value, last)
	test.Expect.Path = slices.Clone(test.Expect.Path)
	for i, element := range test.Expect.Path {
		if key, is := element.(gotest.Key); is {
			test.Expect.Path[i] = gotest.Key{Field: key.Field, Value: b.linked(key.Value, last)}
		}
	}
	return test, shown
}

// fetchOf finds the Fetch of a trial that should have given an offset; nil if there is none.
func fetchOf(journal []*sentRequest, last *sentRequest, offset int64) *sentRequest {
	if last.key() != kmsg.Fetch {
		return nil
	}
	for _, s := range slices.Backward(journal) {
		req, is := s.Request.(*kmsg.FetchRequest)
		if is && s.trial == last.trial && req.Topics[0].Partitions[0].FetchOffset <= offset {
			return s
		}
	}
	return nil
}

// writeAt finds the write to a request's topic that has an offset, or else that ends before it.
func writeAt(earlier []*sentRequest, of *sentRequest, offset int64) (found *sentRequest) {
	for _, s := range earlier {
		base, acknowledged := s.baseOffset()
		if !acknowledged || !slices.Contains(of.dependsOn(), s.changes()[0]) {
			continue
		}
		if base <= offset && offset < base+perWrite {
			return s
		}
		if offset == base+perWrite {
			found = s
		}
	}
	return found
}

func (s *sentRequest) baseOffset() (offset int64, acknowledged bool) {
	if s.key() != kmsg.Produce || s.refused() {
		return 0, false
	}
	offset, acknowledged = inPartition("BaseOffset").In(s.Response).(int64)
	return offset, acknowledged
}

// testBuilder makes the steps of one test. The journal's are shared by all tests.
type testBuilder struct {
	sent  []*sentRequest
	steps map[*sentRequest]*gotest.Step
	list  []*gotest.Step
}

func (b *testBuilder) add(s, last *sentRequest) {
	step := new(s.Step)
	step.MayFail = s.trial.failed // Kafka may refuse what this server has accepted
	if req, is := s.Request.(*kmsg.CreateTopicsRequest); is && s.trial != last.trial {
		// A spare topic may come from a version that Kafka has dropped, which would skip the test.
		if newest, err := s.trial.choose(kmsg.CreateTopics); err == nil {
			step.Request = new(*req)
			step.Request.SetVersion(newest)
		}
	}
	if req, is := s.Request.(*kmsg.FetchRequest); is {
		offset := req.Topics[0].Partitions[0].FetchOffset
		if link, linked := b.linked(writtenAt(offset), s).(gotest.Link); linked && offset > 0 {
			step.FetchOffset = &link
		}
	}
	b.sent, b.steps[s], b.list = append(b.sent, s), step, append(b.list, step)
	if s.key() == kmsg.Metadata && s != last { // it may create its topic, a moment later
		step.MayFail, step.Final = true, []int16{kerr.UnknownTopicOrPartition.Code}
		b.list = append(b.list, &gotest.Step{Wait: time.Second})
	}
}

// linked turns a value of an expectation about a request into one for gotest.
func (b *testBuilder) linked(value any, of *sentRequest) any {
	switch v := value.(type) {
	case writtenAt:
		earlier := slices.DeleteFunc(slices.Clone(b.sent), func(s *sentRequest) bool { return s == of })
		write := writeAt(earlier, of, int64(v))
		if write == nil {
			return int64(v)
		}
		base, _ := write.baseOffset()
		return gotest.Link{Step: b.steps[write], Path: inPartition("BaseOffset"), Plus: int64(v) - base}
	case fieldOf:
		return gotest.Link{Step: b.steps[v.request], Path: gotest.Path{v.field}, Plus: v.plus}
	}
	return value
}
