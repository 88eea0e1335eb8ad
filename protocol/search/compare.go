package search

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/protocol/internal/protocolrules"
)

// outcome is how a request ended.
type outcome struct {
	view object
	lost word // why there is no view

	extraBytes bool       // followed the last field
	exchanges  []exchange // one for each broker that got a part of the request
	unusual    string     // why no client would have sent its content
}

// The ways in which a response is lost.
const (
	silent     word = "no response"
	closed     word = "a closed connection"
	unreadable word = "bytes that do not fit the version"
)

// absent is the value of an item that only the other view has.
const absent word = "missing"

// difference is one place in which the server's view is not that of the second server.
type difference struct {
	step      *step
	world     *world // of the server under test
	traits    *traits
	path      []string // the fields that lead to it; none if a response is lost
	keys      []string // the items on that way
	got, want any
	sent      outcome // on the server under test
	response  object  // its view
	gotItem   object  // that has the field
	wantItem  object

	amidDeletions  bool // the search has just deleted a topic, of any sequence
	unmarkedAbort  bool // the partition's response lists an aborted transaction, and lacks its marker
	withItself     bool // the server is compared with its own response before a restart
	oldVersion     bool // no supported client sends the step's version to this server
	rollsByDefault bool // topics get short segments, on either server
	dropsMetadata  bool // the profile says that commits lose their metadata
	strict         bool // it is a violation even without a consequence

	// breach is nil unless a rule has found it. It then has no path, and no second response.
	breach *protocolrules.Breach

	harm        Harm
	consequence clientharm.Consequence // of a harmless one, it says why
	lawful      bool                   // a correct server may show it
	parts       bool                   // the two servers are in different states from here on

	isAfterParting bool // of a test that has gone on
}

// field is the name of the field itself. The way to it varies with the version.
func (d *difference) field() string {
	if len(d.path) == 0 {
		return ""
	}
	return d.path[len(d.path)-1]
}

func (d *difference) codes() (got, want code, ok bool) {
	got, ok = d.got.(code)
	want, _ = d.want.(code)
	return got, want, ok
}

// key is the name of the item in the list with this name on the way to the difference.
func (d *difference) key(lists ...string) string {
	for i, name := range d.path {
		if slices.Contains(lists, name) && i < len(d.keys) {
			return strings.Trim(d.keys[i], `$"`)
		}
	}
	return ""
}

// place is the partition on the way to the difference, if there is one.
func (d *difference) place() place {
	n, err := strconv.ParseInt(d.key("Partitions"), 10, 32)
	if err != nil {
		return place{}
	}
	return place{d.key("Topics"), int32(n)}
}

// signature is the same wherever one defect shows in one kind of request.
func (d *difference) signature() string {
	text := d.step.kind.name()
	switch got, want, isCode := d.codes(); {
	case d.breach != nil:
		return d.breach.Signature
	case len(d.path) == 0:
		text += ":" + strings.ReplaceAll(show(d.got), " ", "-")
	case isCode:
		text += fmt.Sprintf(":%s-for-%s", got, want)
	case d.got == absent:
		text += "." + d.field() + ":missing"
	case d.want == absent:
		text += "." + d.field() + ":extra"
	default:
		text += "." + d.field()
	}
	return text
}

// comparison collects the differences of two views.
type comparison struct {
	step  *step
	of    *play // on the server under test
	got   outcome
	found []*difference

	withItself    bool // as in difference
	unmarkedAbort bool // as in difference, while records are compared
}

// compare returns the differences that are worth a report, each with its harm.
func compare(s *step, p *play, got, want outcome) []*difference {
	return (&comparison{step: s, of: p, got: got}).with(want)
}

func (c *comparison) with(want outcome) []*difference {
	switch got := c.got; {
	case got.lost != "" && want.lost == "":
		c.add(&difference{got: got.lost, want: want.view.refusal(), wantItem: want.view})
	case got.lost == "" && want.lost == "":
		c.objects(got.view, want.view, nil, nil)
	}
	if c.got.extraBytes && !want.extraBytes && want.lost == "" {
		c.add(&difference{got: unreadable, want: code(0)})
	}
	return c.found
}

func (c *comparison) add(d *difference) {
	d.step = c.step
	d.world, d.traits = c.of.world, &c.of.stage.traits
	d.sent, d.response = c.got, c.got.view
	d.unmarkedAbort, d.withItself = c.unmarkedAbort, c.withItself
	d.amidDeletions = c.of.stage.deletedWithin(3*time.Second + c.of.waited)
	d.path, d.keys = slices.Clone(d.path), slices.Clone(d.keys)
	d.oldVersion = !c.of.stage.clientsSend(c.step.kind.key, c.step.version)
	d.rollsByDefault, d.dropsMetadata = c.of.stage.rollsByDefault, c.of.stage.dropsMetadata
	d.strict = c.of.stage.exact || d.signature() == c.of.stage.tested
	if !judge(d) {
		return
	}
	if c.of.hasParted() {
		d.excuseAsParted()
	}
	c.found = append(c.found, d)
}

// objects compares the fields that both versions have.
func (c *comparison) objects(got, want object, path, keys []string) {
	differ := func(name string, a, b any) {
		c.add(&difference{path: append(path, name), keys: keys, got: a, want: b, gotItem: got, wantItem: want})
	}
	gotCode, _ := got.get("ErrorCode").(code)
	wantCode, _ := want.get("ErrorCode").(code)
	if gotCode != 0 || wantCode != 0 {
		// A server may refuse the whole, or each part.
		if a, b := got.refusal(), want.refusal(); a != b {
			differ("ErrorCode", a, b)
			return
		}
		// Lists, texts and flags of a refused item have no agreed value. Numbers are mostly -1.
		want = slices.DeleteFunc(slices.Clone(want), func(f *field) bool {
			_, isNumber := f.value.(int64)
			return !comesWith(f.name, wantCode) && (!isNumber || gotCode != wantCode)
		})
	}
	for _, w := range want {
		g := got.find(w.name)
		if g == nil {
			continue
		}
		gotInner, isObject := g.value.(object)
		wantInner, bothObjects := w.value.(object)
		switch wantItems, isList := w.value.(list); {
		case isList && w.name == "Records":
			c.records(got, want, append(path, w.name), keys)
		case isList:
			c.lists(g.value.(list), wantItems, append(path, w.name), keys)
		case isObject && bothObjects:
			c.objects(gotInner, wantInner, append(path, w.name), append(keys, ""))
		case isObject || bothObjects:
			differ(w.name, word(show(g.value)), word(show(w.value)))
		case g.value != w.value:
			differ(w.name, g.value, w.value)
		}
	}
}

// comesWith is true for the fields that clients read together with an error.
func comesWith(name string, c code) bool {
	switch name {
	case "MemberID":
		return c == code(kerr.MemberIDRequired.Code)
	case "CurrentLeader":
		return c == code(kerr.NotLeaderForPartition.Code)
	case "LogStartOffset": // tells a producer whether its earlier records were deleted
		return c == code(kerr.UnknownProducerID.Code)
	}
	return name == "ThrottleMillis"
}

// records compares what both servers have returned of a partition. If the server says that it has
// no more, it also lacks the second server's further records.
func (c *comparison) records(got, want object, path, keys []string) {
	gotUntil, wantUntil := got.get("Until").(int64), want.get("Until").(int64)
	until := min(gotUntil, wantUntil)
	gotRecords, wantRecords := before(got.list("Records"), until), before(want.list("Records"), until)
	if end, _ := got.get("HighWatermark").(int64); gotUntil >= end {
		for _, further := range want.list("Records")[len(wantRecords):] {
			if further.(object).get("Marker") == nil {
				wantRecords = append(wantRecords, further)
			}
		}
	}
	isAbort := func(record any) bool { return record.(object).get("Marker") == abortMarker }
	lacksAbort := slices.ContainsFunc(wantRecords, isAbort) && !slices.ContainsFunc(gotRecords, isAbort)
	c.unmarkedAbort = lacksAbort && len(got.list("AbortedTransactions")) > 0
	c.lists(gotRecords, wantRecords, path, keys)
	c.unmarkedAbort = false
}

func before(records list, offset int64) list {
	return slices.DeleteFunc(slices.Clone(records), func(r any) bool { return r.(object).get("Offset").(int64) >= offset })
}

// keyOf gives a deletion by id the same key whether it succeeds, and so makes the id an old one, or
// is refused.
func (c *comparison) keyOf(item any) string {
	if c.step.is(kmsg.DeleteTopics) {
		return strings.Replace(keyOf(item), "$oldId(", "$id(", 1)
	}
	return keyOf(item)
}

func (c *comparison) lists(got, want list, path, keys []string) {
	gotKeys := make([]string, len(got))
	for i, item := range got {
		gotKeys[i] = c.keyOf(item)
	}
	const taken = "\x00"
	for _, item := range want {
		key := c.keyOf(item)
		i := slices.Index(gotKeys, key)
		if i < 0 {
			c.add(&difference{path: path, keys: append(keys, key), got: absent, want: word(key), wantItem: item.(object)})
			continue
		}
		gotKeys[i] = taken
		c.objects(got[i].(object), item.(object), path, append(keys, key))
	}
	for i, key := range gotKeys {
		if key != taken {
			c.add(&difference{path: path, keys: append(keys, key), got: word(key), want: absent, gotItem: got[i].(object)})
		}
	}
}
