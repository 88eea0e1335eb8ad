package report

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/words"
)

// timeline draws lanes below each other over one time axis.
type timeline struct {
	c       *collected
	ground  svg // the lanes' grounds, below the faults' bands
	plot    svg // what zooming stretches
	gutter  svg // the lanes' names
	lanes   int // that states share the room of the drawing between
	stories map[*checkers.Violation]*story

	Height  int             // where the next lane begins
	Thinned int             // states that were merged for want of room
	Left    int             // partitions that have no lane
	Crowded bool            // some groups, members or their partitions have no lane
	Drawn   map[string]bool // classes of what is there, for the legend

	Partitions int       // that have a lane here
	Folded     *timeline // the other partitions; nil if there are none
}

const axisHeight = 20

// Timeline is the run's timeline for the page.
func (c *collected) Timeline() *timeline {
	t := &timeline{c: c, Drawn: map[string]bool{}, lanes: 1 + 2*len(c.Nodes) + min(len(c.states.placings), maxPartitions),
		stories: map[*checkers.Violation]*story{}, Height: axisHeight}
	for _, s := range c.Stories() {
		t.stories[s.V] = s
	}
	t.phases()
	t.faults()
	t.guarantees()
	t.application()
	t.title("nodes")
	for _, n := range c.Nodes {
		t.node(n)
	}
	t.raft()
	if c.Run.App == nil {
		t.checks()
	}
	t.partitions()
	t.groups()
	t.transactions()
	if c.Run.App == nil { // else Soak has no load to measure
		t.measures()
	}
	t.finish()
	return t
}

// finish draws what reaches across all lanes.
func (t *timeline) finish() {
	t.Height += 8
	t.c.bands(&t.ground, axisHeight, t.Height-axisHeight)
	t.ground.axis(t.c.From, t.c.From, t.c.To, 8, t.Height)
}

func (t *timeline) Gutter() template.HTML { return t.gutter.html() }

func (t *timeline) Plot() template.HTML { return t.ground.html() + t.plot.html() }

// x is the place of an instant.
func (t *timeline) x(at int64) percent { return place(at, t.c.From, t.c.To) }

// begin makes room for a lane, and draws its ground.
func (t *timeline) begin(height int) (y int) {
	y = t.Height
	t.Height += height + 3
	t.ground.empty("rect", "class", "lane", "x", 0, "width", "100%", "y", y, "height", height)
	return y
}

// lane begins a lane with its name in the gutter.
func (t *timeline) lane(name, title string, height int) (y int) {
	y = t.begin(height)
	t.name(name, title, y+min(height, 20)/2+4)
	return y
}

// nameLine is the height of a line for a lane's name.
const nameLine = 14

// named begins a lane whose name has a line of its own above it, which may be as wide as the page.
func (t *timeline) named(name, title string, height int, more ...string) (y int) {
	y = t.begin(nameLine+height) + nameLine
	t.name(name, title, y-3, more...)
	return y
}

// name writes a lane's name into the gutter. More, of broken guarantees, is left out on telephones.
func (t *timeline) name(name, title string, y int, more ...string) {
	class := "name"
	if len(more) > 0 {
		class += " broken"
	}
	t.gutter.open("text", "x", 0, "y", y, "class", class)
	t.gutter.text("title", title)
	t.gutter.write(name)
	for _, m := range more {
		t.gutter.text("tspan", m, "class", "more")
	}
	t.gutter.close("text")
}

// title is a heading within the timeline.
func (t *timeline) title(text string) {
	t.gutter.text("text", text, "x", 0, "y", t.Height+17, "class", "group")
	t.Height += 25
}

// box draws a state's rectangle, and in it the longest of some texts that fits.
func (t *timeline) box(s stretch, y, height int, class string, texts []string) {
	x := t.x(s.from)
	width := max(t.x(s.to)-x, 0.02)
	t.Drawn[s.class] = true
	t.plot.open("svg", "x", x, "width", width, "y", y, "height", height, "class", strings.TrimSpace("s "+s.class+" "+class))
	t.plot.text("title", fmt.Sprintf("%s (%s to %s, %s)", s.title, t.c.Clock(s.from), t.c.Clock(s.to), words.Length(s.to-s.from)))
	t.plot.empty("rect", "width", "100%", "height", "100%")
	switch s.class {
	case "n2", "n3", "n4", "n5":
		t.plot.empty("rect", "width", "100%", "height", "100%", "class", "x"+s.class)
	}
	if height >= 11 {
		t.words(texts, width, height)
	}
	t.plot.close("svg")
}

// row draws states that do not overlap. A state's text may reach beyond it, up to the next one.
func (t *timeline) row(list []stretch, y, height int, class string) {
	for i, s := range list {
		t.box(s, y, height, class, nil)
		until := t.c.To
		if i+1 < len(list) {
			until = list[i+1].from
		}
		width := max(t.x(max(until, s.to))-t.x(s.from), 0.02)
		t.plot.open("svg", "x", t.x(s.from), "width", width, "y", y, "height", height, "class", "s beyond")
		t.words(s.texts, width, height)
		t.plot.close("svg")
	}
}

// Sizes in pixels: of the plot, until a script has measured it, and of a letter.
const (
	assumedWidth = 1050
	letter       = 6.4
)

// words writes the longest text that fits into a width. The script chooses anew as it zooms.
func (t *timeline) words(texts []string, width percent, height int) {
	if len(texts) == 0 || width <= 0.4 {
		return
	}
	shown, others := "", ""
	for _, text := range slices.Backward(texts) {
		if float64(len([]rune(text)))*letter+8 <= float64(width)/100*assumedWidth {
			shown = text
		}
	}
	if len(texts) > 1 || shown == "" {
		others = strings.Join(texts, "\n")
	}
	t.plot.text("text", shown, "x", 4, "y", height/2+4, "data-texts", others)
}

// maxRows bounds the rows that what happened at the same time is stacked in.
const maxRows = 4

// rows puts what overlaps into rows below each other, most at most. It orders the list by time.
func rows[T any](list []T, most int, span func(T) (from, to int64)) [][]T {
	slices.SortStableFunc(list, func(a, b T) int {
		from, _ := span(a)
		other, _ := span(b)
		return cmp.Compare(from, other)
	})
	var out [][]T
	for _, x := range list {
		from, _ := span(x)
		r := slices.IndexFunc(out, func(row []T) bool {
			_, to := span(row[len(row)-1])
			return to <= from
		})
		if r < 0 && len(out) < most {
			out = append(out, nil)
		}
		if r < 0 {
			r = len(out) - 1
		}
		out[r] = append(out[r], x)
	}
	return out
}

func (s stretch) span() (from, to int64) { return s.from, max(s.to, s.from+s.keepsFree) }

func (t *timeline) phases() {
	y := t.lane("phase", "the run's phases", 15)
	for _, p := range t.c.Run.Phases {
		title := "phase " + p.Name
		if p.Name == "drain" {
			title += ", the final read of all replicas"
		}
		if p.Start != 0 {
			t.box(stretch{from: p.Start, to: cmp.Or(p.End, t.c.To), class: "phase", title: title}, y, 15, "", []string{p.Name})
		}
	}
}

func (t *timeline) faults() {
	var list []stretch
	for i := range t.c.faults {
		f := &t.c.faults[i]
		if f.Asked == 0 {
			continue // never injected
		}
		s := stretch{from: f.Asked, to: max(faultEnd(f, t.c.To), f.Asked+1), class: "faultblock", title: t.c.faultTitle(f)}
		if s.texts = faultLabels(f); f.Request != "" && len(t.c.faults) <= maxLabelled {
			s.keepsFree = int64(float64(len(s.texts[1])+2) * letter / assumedWidth * float64(t.c.To-t.c.From))
		}
		if !f.Proven() {
			s.class += " unproven"
			s.texts = slices.Insert(s.texts, 0, s.texts[0]+" (not confirmed)")
		}
		list = append(list, s)
	}
	if len(list) == 0 {
		return
	}
	stacked := rows(list, maxRows, stretch.span)
	y := t.lane("faults", "what was done to the cluster, and how it was confirmed", 18*len(stacked)-2)
	for i, row := range stacked {
		t.row(row, y+18*i, 16, "")
	}
}

// maxLabelled is the most faults that have room for their labels in maxRows.
const maxLabelled = 40

// faultLabels name a fault, the longest first. The nodes of a fault of requests are unharmed, so
// they are dropped first.
func faultLabels(f *history.Fault) []string {
	id, nodes := fmt.Sprint(f.ID), words.Nodes(f.Nodes)
	what, short := id+" "+f.Kind, id+" "+nodes
	if f.Request != "" {
		what, short = what+" "+string(f.Request), id+" "+string(f.Request)
	}
	return []string{what + " " + nodes, what, short, id}
}

// faultTitle is a fault with its evidence, in text.
func (c *collected) faultTitle(f *history.Fault) string {
	says, evidence := words.Fault(f), 1
	if len(c.faults) <= 200 {
		says, evidence = c.says(f, concern{}), 6
	}
	if c.squeeze > 2 {
		evidence = 0
	}
	title := fmt.Sprintf("fault %d: %s", f.ID, says)
	if f.Trigger != "" {
		title += ", " + f.Trigger
	}
	if !f.Proven() {
		title += "; not confirmed"
	}
	for i, e := range f.Evidence {
		if i == evidence {
			title += fmt.Sprintf("\n… and %d more", len(f.Evidence)-i)
			break
		}
		title += fmt.Sprintf("\n%s %s: %s", c.Clock(e.Time), e.Phase, words.Cut(e.What, 160))
	}
	return title + "\n"
}

// bands are the faults' times behind all else in a drawing of the whole run.
func (c *collected) bands(out *svg, y, height int) {
	for i := range c.faults {
		if f := &c.faults[i]; f.Proven() {
			x := place(f.Effective, c.From, c.To)
			out.empty("rect", "class", "band", "x", x, "width", max(place(faultEnd(f, c.To), c.From, c.To)-x, 0.1), "y", y, "height", height)
		}
	}
}

// node draws a node's lane: its violations, its states, and when it believed that it led raft.
func (t *timeline) node(n int32) {
	var up, states []stretch
	for _, s := range t.c.statesOf[n] {
		if s.class == "up" {
			up = append(up, s)
		} else {
			states = append(states, s)
		}
	}
	stacked := rows(t.thin(states), maxRows, stretch.span)
	strip, head := 16*max(len(stacked), 1), 0
	marks := t.marksOf(n)
	if len(marks) > 0 {
		head = nameLine
	}
	y := t.begin(head+strip+8) + head
	t.name(fmt.Sprintf("n%d", n), fmt.Sprintf("the states of n%d; bottom bar: it believes that it is active controller", n), y+12)
	for _, m := range marks {
		t.smallMark(m, y-head)
	}
	for _, s := range t.thin(up) {
		t.box(s, y, strip, "state", nil)
	}
	for i, row := range stacked {
		t.row(row, y+16*i, 16, "state")
	}
	for _, s := range t.thin(t.c.leadStretches(n)) {
		t.Drawn["leading"] = true
		t.box(s, y+strip+1, 7, "", nil)
	}
}

// maxStretches bounds the stretches of all lanes. A lane that has more than its share is thinned.
const maxStretches = 6000

// thin draws states that fall into one cell of time as one that says how many, with the smallest ISR.
func (t *timeline) thin(list []stretch) []stretch {
	return t.thinTo(list, t.c.room(maxStretches/t.lanes, 20))
}

func (t *timeline) thinTo(list []stretch, most int) []stretch {
	if len(list) <= most {
		return list
	}
	cell := max((t.c.To-t.c.From)/int64(most)*2, 1)
	var out []stretch
	for len(list) > 0 {
		s, n := list[0], 1
		for n < len(list) && list[n].to-s.from < cell {
			s.to = max(s.to, list[n].to)
			s.size = min(s.size, list[n].size)
			n++
		}
		if n > 1 {
			s.class, s.texts = "many", []string{fmt.Sprintf("%d changes", n), fmt.Sprint(n)}
			s.title = fmt.Sprintf("%d states in a short time, too many to draw one by one; the first: %s", n, s.title)
			t.Thinned += n - 1
		}
		out = append(out, s)
		list = list[n:]
	}
	return out
}

func (t *timeline) raft() {
	list := t.c.raftLeaders()
	if len(list) == 0 {
		return
	}
	y := t.lane("controller", "the active controller of each term", 16)
	for _, s := range t.thin(list) {
		t.box(s, y, 16, "", s.texts)
	}
}

// maxTicks bounds the ticks of checks that a leader made, and those of others.
const maxTicks = 1200

func (t *timeline) checks() {
	var sound, foreign []check
	for _, k := range t.c.states.checks {
		if k.Role == history.RoleLeader {
			sound = append(sound, k)
		} else {
			foreign = append(foreign, k)
		}
	}
	if len(sound)+len(foreign) == 0 {
		return
	}
	y := t.lane("leader checks", "each partition leader check of the leader-election service; a cross: by a node that was not active controller", 16)
	t.Drawn["check"], t.Drawn["wrong"] = true, len(foreign) > 0
	for _, k := range some(t, sound, t.c.room(maxTicks, 100)) {
		x := t.x(k.at)
		t.plot.open("line", "class", "tick "+nodeClass(k.node), "x1", x, "x2", x, "y1", y+2, "y2", y+14)
		t.plot.text("title", fmt.Sprintf("partition leader check by n%d, active controller in term %d; %s, %s", k.node, k.Term, k.Cause, t.c.Clock(k.at)))
		t.plot.close("line")
	}
	for _, k := range some(t, foreign, t.c.room(maxTicks, 100)) {
		t.plot.symbol("wrong", t.x(k.at), y+8, cross,
			fmt.Sprintf("partition leader check by n%d in term %d, although its raft role is %s; %s", k.node, k.Term, k.Role, t.c.Clock(k.at)))
	}
}

// some are as many marks as there is room for, evenly chosen.
func some[T any](t *timeline, list []T, room int) []T {
	step := 1 + len(list)/room
	var out []T
	for i := 0; i < len(list); i += step {
		out = append(out, list[i])
	}
	t.Thinned += len(list) - len(out)
	return out
}
