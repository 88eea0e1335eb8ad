package report

import (
	"fmt"
	"html/template"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
)

// sends are all sends to one partition that lost records, as points by time and offset.
type sends struct {
	c         *collected
	Partition history.TopicPartition
	points    []sendPoint
	grid      map[[2]int64]bool // of sound sends, where one stands for its neighbours
	Merged    int64
	Total     int64
}

type sendPoint struct {
	at, offset int64 // offset −1: not acknowledged
	class      int   // of sendClasses
	id         string
}

// Bounds of the drawing. Sends that were lost or not acknowledged are all drawn up to maxOdd.
const (
	maxOdd      = 3000
	sendColumns = 600
	sendSteps   = 20 // offsets that one sound point stands for, at least
	maxSends    = 4  // partitions that are drawn
)

// lostKind is what kinds of violation of lost records begin with; a class of sends follows.
const lostKind = "lost-"

// sendClass is what became of a send, and a shape that says so without colour.
type sendClass struct {
	name               string
	Style, Shape, What string
}

// The classes of sends. Those after the first are drawn over it.
var sendClasses = []sendClass{
	{"sound", "sound", "M-1 -1H1V1H-1z", "acknowledged and read back"},
	{"tail", "lostsend", "M-5 4L0 -5L5 4z", "lost at the end of the log"},
	{"truncated", "lostsend", "M-5 -4H5L0 5z", "lost when a replica truncated its log"},
	{"middle", "lostsend", cross, "lost, although later records exist"},
	{"overwritten", "lostsend", "M0 -6L5 0L0 6L-5 0z", "lost: its offset holds another record"},
	{"prefix", "lostsend", "M-5 -5H5V5H-5z", "lost before the first offset that was read"},
	{"unknown", "unknown", circle, "outcome unknown"},
	{"failed", "failed", "M-5 0H5", "failed"},
}

// classOf is a class by its name. One that this version does not know is drawn as lost.
func classOf(name string) int {
	i := slices.IndexFunc(sendClasses, func(c sendClass) bool { return c.name == name })
	if i < 0 {
		return classOf("middle")
	}
	return i
}

// findSends notes what was lost, and makes drawings for the partitions whose losses have a story.
func (c *collected) findSends() {
	for _, v := range c.verdicts() {
		for _, x := range v.Violations {
			if class, lost := strings.CutPrefix(x.Kind, lostKind); lost && v.Checker == checkers.AckedRecords {
				for _, id := range x.Operations[:min(len(x.Operations), maxKeptByIDs)] {
					c.lost[id] = classOf(class)
				}
			}
		}
	}
	for _, s := range c.stories {
		if s.lineage.Loss != nil && c.sendsTo(s.lineage.Loss.Partition) == nil && len(c.sends) < maxSends {
			c.sends = append(c.sends, &sends{c: c, Partition: s.lineage.Loss.Partition, grid: map[[2]int64]bool{}})
		}
	}
}

func (c *collected) sendsTo(p history.TopicPartition) *sends {
	for _, s := range c.sends {
		if s.Partition == p {
			return s
		}
	}
	return nil
}

// take takes a send to the partition.
func (s *sends) take(op *history.Operation) {
	s.Total++
	p := sendPoint{at: max(op.Complete, op.Invoke), offset: -1}
	if len(op.Produce.Offsets) > 0 {
		p.offset = op.Produce.Offsets[0]
	}
	if class, lost := s.c.lost[op.ID]; lost {
		p.class, p.id = class, op.ID
	} else if op.Outcome != history.OK {
		p.class = classOf(string(op.Outcome))
	}
	cell := [2]int64{(p.at - s.c.From) * sendColumns / max(s.c.To-s.c.From, 1), p.offset / sendSteps}
	if p.class == 0 && s.grid[cell] || p.class != 0 && len(s.points)-len(s.grid) >= maxOdd {
		s.Merged++
		return
	}
	if p.class == 0 {
		s.grid[cell] = true
	}
	s.points = append(s.points, p)
}

// Sends are those to the partition of a story that tells of lost records.
func (s *story) Sends() *sends {
	if s.lineage.Loss == nil {
		return nil
	}
	return s.c.sendsTo(s.lineage.Loss.Partition)
}

// Top is the highest offset.
func (s *sends) Top() int64 {
	top := int64(1)
	for _, p := range s.points {
		top = max(top, p.offset)
	}
	return top
}

func (s *sends) Drawing() template.HTML {
	const height, foot = 220, 26
	var d svg
	d.open("svg", "class", "sends", "width", "100%", "height", height+foot,
		"role", "img", "aria-label", "writes to "+s.Partition.String()+" by time and offset")
	s.c.bands(&d, 0, height+foot)
	d.empty("line", "class", "grid", "x1", 0, "x2", "100%", "y1", height, "y2", height)
	top := s.Top()
	for _, odd := range []bool{false, true} { // those that matter on top
		for _, p := range s.points {
			if (p.class != 0) != odd {
				continue
			}
			y, title := height+14, ""
			if p.offset >= 0 {
				y = int(height * (1 - float64(p.offset)/float64(top)))
			}
			class := sendClasses[p.class]
			if odd {
				title = fmt.Sprintf("%s %s at %s, offset %d", p.id, class.What, s.c.Clock(p.at), p.offset)
			}
			d.symbol("p "+class.Style, place(p.at, s.c.From, s.c.To), y, class.Shape, title)
		}
	}
	d.close("svg")
	return d.html()
}

// counted is a class of which there are sends.
type counted struct {
	sendClass
	N int64
}

func (s *sends) Classes() []counted {
	var out []counted
	for i, class := range sendClasses {
		n := int64(0)
		for _, p := range s.points {
			if p.class == i {
				n++
			}
		}
		if i == 0 {
			n += s.Merged
		}
		if n > 0 {
			out = append(out, counted{class, n})
		}
	}
	return out
}
