package report

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/internal/text/english"
	"soak/results/internal/groupstats"
	"soak/results/words"
)

// Group is what a run did to one consumer group.
type Group = groupstats.Group

// Transactions counts a run's transactions by what is known of their ends.
type Transactions = groupstats.Transactions

// Groups are all groups that had members.
func (c *collected) Groups() []Group { return c.stats.Groups() }

// Transactions are those of the whole run.
func (c *collected) Transactions() Transactions { return c.stats.Transactions }

// Stalled says where a group's longest stall was, and which faults were active in it.
func (c *collected) Stalled(g Group) string {
	s := g.Stall
	if s.Length() == 0 {
		return ""
	}
	var during []string
	for i := range c.faults {
		if f := &c.faults[i]; f.Proven() && f.Asked < s.To && s.From < faultEnd(f, c.To) {
			during = append(during, strconv.Itoa(f.ID))
		}
	}
	text := fmt.Sprintf("%s from %s", labelOf(s.Partition), c.ClockTo(s.From, 1))
	switch len(during) {
	case 0:
		return text + ", no fault"
	case 1:
		return text + ", fault " + during[0]
	}
	return text + ", faults " + words.Shorten(strings.Join(during, ", "), 24)
}

// Heights in pixels. Five groups must not push the load far out of sight.
const (
	memberHeight = 14
	ownerHeight  = 5
	lagHeight    = 32
)

// maxGroupStretches bounds the stretches of all groups' lanes, as maxStretches does the cluster's.
const maxGroupStretches = 6000

// groupDrawing draws the lanes of one group.
type groupDrawing struct {
	*timeline
	Group
	*groupLanes
	most int // stretches or marks of a lane
}

func (t *timeline) groups() {
	lanes := 0
	for _, g := range t.c.groups {
		lanes += len(g.rows) + len(g.ownerLanes) + 2
	}
	for _, figures := range t.c.Groups() {
		g := t.c.groups[figures.Name]
		if g == nil || g.crowded {
			t.Crowded = true
		}
		if g == nil {
			continue
		}
		d := groupDrawing{t, figures, g, t.c.room(maxGroupStretches/lanes, 20)}
		t.title(fmt.Sprintf("group %s (%s)", words.Cut(d.Label(), 24), words.Cut(d.Client(), 40)))
		d.memberRows()
		d.partitionOwners()
		d.rebalanceTicks()
		d.coordinator()
		d.lag()
	}
}

// look is the class of a member's state, and the words for it.
func (h holding) look() (class, state string) {
	switch h.change {
	case history.MemberStalled:
		return "stalled", ", stalled"
	case history.MemberCrashed:
		return "orphaned", ", which has crashed"
	}
	if h.row == noRow {
		return "member", ""
	}
	return fmt.Sprintf("member r%d", h.row+1), ""
}

// short is a member's name without its group's, which the heading has.
func (d groupDrawing) short(member string) string {
	if _, rest, _ := strings.Cut(member, d.Label()+"-"); rest != "" {
		member = rest
	}
	if member != "" && member[0] >= '0' && member[0] <= '9' {
		member = "m" + member // or it would read as a partition
	}
	return words.Cut(member, 24)
}

// numbers is "0 1 4", with the topics if the group reads several.
func (d groupDrawing) numbers(list []history.TopicPartition) string {
	several := false
	for p := range d.ownerLanes {
		several = several || p.Topic != list[0].Topic
	}
	var out []string
	for _, p := range list {
		if several {
			out = append(out, labelOf(p))
		} else {
			out = append(out, strconv.Itoa(int(p.Partition)))
		}
	}
	return words.Shorten(strings.Join(out, " "), 120)
}

func (d groupDrawing) memberRows() {
	if len(d.rows) == 0 {
		return
	}
	const step = memberHeight + 1
	y := d.lane("members", "one member a row, with the numbers of its partitions; a replacement takes a free row", step*len(d.rows)-1)
	d.Drawn["members"] = true
	for i, row := range d.rows {
		for _, s := range d.thinTo(row.course.stretches(d.c.To, d.memberLook), d.most) {
			d.box(s, y+step*i, memberHeight, "placed", s.texts)
		}
	}
	for _, k := range some(d.timeline, d.crashes, d.most) {
		d.Drawn["crash"] = true
		d.plot.symbol("crash", d.x(k.at), y+step*k.row+memberHeight/2, smallCross, fmt.Sprintf("%s crashes, %s", k.member, d.c.Clock(k.at)))
	}
}

func (d groupDrawing) memberLook(h holding) stretch {
	if h.member == "" {
		return stretch{}
	}
	class, state := h.look()
	name := d.short(h.member)
	if len(h.partitions) == 0 {
		if h.change == "" {
			class += " idle"
		}
		return stretch{class: class, texts: []string{name + state, name}, title: h.member + state + ": no partitions"}
	}
	numbers := d.numbers(h.partitions)
	return stretch{class: class, texts: []string{name + state + ": " + numbers, numbers}, title: h.member + state + ": partitions " + numbers}
}

func (d groupDrawing) partitionOwners() {
	list := slices.SortedFunc(maps.Keys(d.ownerLanes), state.ComparePartitions)
	if len(list) == 0 {
		return
	}
	const step = ownerHeight + 1
	y := d.lane("partitions", "one partition a line, from the top: "+d.numbers(list)+"; each in the colour of the member that it is assigned to", max(step*len(list)-1, memberHeight))
	for i, p := range list {
		stretches := d.ownerLanes[p].stretches(d.c.To, func(h holding) stretch {
			if h.member == "" {
				return stretch{}
			}
			class, state := h.look()
			return stretch{class: class, title: labelOf(p) + " is assigned to " + h.member + state}
		})
		for _, s := range d.thinTo(stretches, d.most) {
			d.box(s, y+step*i, ownerHeight, "", nil)
		}
	}
}

func (d groupDrawing) rebalanceTicks() {
	y := d.lane("rebalances", "the first assignment of each new generation, or member epoch", memberHeight)
	what := "generation"
	if d.Protocol == history.ProtocolConsumer {
		what = "member epoch"
	}
	for _, r := range some(d.timeline, d.rebalances, d.most) {
		x := d.x(r.at)
		d.plot.open("line", "class", "tick", "x1", x, "x2", x, "y1", y+2, "y2", y+memberHeight-2)
		d.plot.text("title", fmt.Sprintf("rebalance: %s %d, %s", what, r.generation, d.c.Clock(r.at)))
		d.plot.close("line")
	}
}

func (d groupDrawing) coordinator() {
	if len(d.coordinators) == 0 {
		return
	}
	y := d.lane("coordinator", "the group's coordinator, from the first commit that it acknowledged to the last", memberHeight)
	var list []stretch
	for _, k := range d.coordinators {
		node := fmt.Sprintf("n%d", k.node)
		list = append(list, stretch{from: k.from, to: k.to, class: nodeClass(k.node), texts: []string{node}, title: node + " is the coordinator, and acknowledges commits"})
	}
	for _, s := range d.thinTo(list, d.most) {
		d.box(s, y, memberHeight, "", s.texts)
	}
}

func (d groupDrawing) lag() {
	if !d.Fed || len(d.c.cells.list) == 0 {
		return
	}
	values, last := make([]float64, len(d.c.cells.list)), int64(0)
	for i, x := range d.c.cells.list {
		values[i] = float64(last) // it stays as it was while nothing is written or committed
		if x != nil && d.number < len(x.lags) && x.lags[d.number].seen {
			values[i], last = float64(x.lags[d.number].highest), x.lags[d.number].last
		}
	}
	y := d.chart("lag", "acknowledged records that the group has not committed", lagHeight, words.Count(d.HighestLag))
	d.curves(y, lagHeight, curve{"area", values, float64(max(d.HighestLag, 1)), true})
	d.readout(y, lagHeight, "records of lag", values)
	if s := d.Stall; s.Length() > 0 {
		d.box(stretch{from: s.From, to: s.To, class: "longest", title: "the longest stall: records of " + labelOf(s.Partition) + " wait, and none is delivered"}, y, 4, "", nil)
	}
}

// transactions draws how many ended in each way.
func (t *timeline) transactions() {
	all := t.c.Transactions()
	if all.Total() == 0 || len(t.c.cells.list) == 0 {
		return
	}
	t.title("transactions a second")
	for _, lane := range []struct {
		name, title, class string
		of                 func(Transactions) int64
	}{
		{"committed", "a commit succeeded", "area", func(n Transactions) int64 { return n.Committed }},
		{"aborted", "no commit was sent; the load aborts some on purpose", "area usual", func(n Transactions) int64 { return n.Aborted }},
		{"unknown", "a commit was sent, and none succeeded; fencing causes that too", "area open", func(n Transactions) int64 { return n.Unknown }},
	} {
		values := t.c.cells.perSecond(func(x *cell) int64 { return lane.of(x.transactions) })
		top := slices.Max(values)
		if top == 0 {
			continue
		}
		y := t.chart(lane.name, lane.title+": "+words.Plural(lane.of(all), "transaction"), lagHeight, threeDigits(top))
		t.curves(y, lagHeight, curve{lane.class, values, top, true})
		t.readout(y, lagHeight, lane.name+" a second", values)
	}
}

// perSecond are rates over whole seconds at least: in less, a few transactions look like a burst.
func (c *cells) perSecond(of func(*cell) int64) []float64 {
	values := c.values(0, func(x *cell) float64 { return float64(of(x)) })
	together := int(max(second/c.width, 1))
	for chunk := range slices.Chunk(values, together) {
		sum := 0.0
		for _, v := range chunk {
			sum += v
		}
		for i := range chunk {
			chunk[i] = sum * float64(second) / float64(int64(together)*c.width)
		}
	}
	return values
}

// threeDigits is a number with a fraction only if it is small: "0.12", "12.5", "1204".
func threeDigits(v float64) string {
	if v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

// readout gives the script a lane's values, one for each cell, to show under the pointer.
func (t *timeline) readout(y, height int, unit string, values []float64) {
	t.plot.empty("rect", "class", "values", "width", "100%", "y", y, "height", height, "data-unit", unit, "data-values", english.Join(values, " ", threeDigits))
}
