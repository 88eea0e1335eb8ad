package report

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"reflect"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/internal/version"
	"soak/results/narrate"
	"soak/results/words"
)

//go:embed page.html
var pageSource string

//go:embed search.html
var searchSource string

//go:embed page.css
var pageStyle string

//go:embed page.js
var pageScript string

// pageTemplate asks the run for what the page shows, by its exported methods.
var pageTemplate = template.Must(template.New("report").Funcs(template.FuncMap{
	"bytes": bytesWords, "count": words.Count, "length": words.Length, "names": words.Nodes, "nodeOr": words.NodeOr,
	"cut": words.Shorten, "explains": explains, "deed": narrate.Deed, "known": narrate.Known, "total": narrate.Total, "lower": strings.ToLower, "outcome": outcomeOf, "short": narrate.ShortIDs, "states": stateList,
	"duration": func(ns int64) time.Duration { return time.Duration(ns) },
	"plain":    func(kind string) string { return strings.ReplaceAll(kind, "-", " ") },
	"plural":   func(n any, what string) string { return words.Plural(reflect.ValueOf(n).Int(), what) },
	"policy": func() string {
		return fmt.Sprintf("default-src 'none'; style-src 'sha256-%s'; script-src 'sha256-%s'; base-uri 'none'; form-action 'none'", digest(pageStyle), digest(pageScript))
	},
	"script":  func() template.JS { return template.JS(pageScript) },
	"style":   func() template.CSS { return template.CSS(pageStyle) },
	"version": func() string { return version.Get().Version },
}).Parse(pageSource + strings.TrimSpace(searchSource)))

func digest(s string) string {
	sum := sha256.Sum256([]byte(s))
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Draw draws a run. What cannot be read is named on the page. An error is one of the drawing.
func Draw(in Input) (out []byte, err error) {
	// A picture that fails must not take its caller down: it draws beside a verdict.
	defer func() {
		if r := recover(); r != nil {
			out, err = nil, fmt.Errorf("drawing the report: %v", r)
		}
	}()
	in.Report = narrate.ByHarm(in.Report)
	return collect(in).page()
}

func (c *collected) page() ([]byte, error) {
	for c.squeeze = 1; ; c.squeeze *= 2 {
		var b bytes.Buffer
		if err := pageTemplate.Execute(&b, c); err != nil {
			return nil, fmt.Errorf("drawing the report: %w", err)
		}
		if b.Len() <= maxPage || c.squeeze >= mostSqueezed {
			return b.Bytes(), nil
		}
	}
}

// maxPage bounds a page, in bytes. A larger one is drawn again with half as much of each sort.
const maxPage = 2_000_000

// mostSqueezed is when a page is taken as it is: what is left of each sort is then a sixteenth.
const mostSqueezed = 16

// room is what a bound leaves on a page that was squeezed, and no less than least.
func (c *collected) room(bound, least int) int { return max(bound/max(c.squeeze, 1), least) }

// Stories are those that the page has room for.
func (c *collected) Stories() []*story {
	return c.stories[:min(len(c.stories), c.room(maxStories, 2))]
}

// Title names the run.
func (c *collected) Title() string {
	if c.Run.Attached != nil {
		return c.Run.Attached.Software
	}
	if c.Run.Scenario+c.Run.Driver == "" {
		return "a run"
	}
	if c.Run.Server != nil {
		return c.Run.Scenario + " on " + c.Run.Server.Words()
	}
	return strings.TrimSpace(c.Run.Scenario + " on " + c.Run.Driver)
}

// outcome is an outcome's word, its class and a shape that says it without colour.
type outcome struct{ Word, Class, Shape string }

func outcomeOf(o checkers.Outcome) outcome {
	text, err := o.MarshalText()
	if err != nil {
		text = []byte("inconclusive")
	}
	shape := map[checkers.Outcome]string{checkers.Holds: "✓", checkers.Violated: "✗", checkers.Inconclusive: "?", checkers.NotApplicable: "–"}[o]
	return outcome{o.String(), string(text), shape}
}

// Outcome is the run's.
func (c *collected) Outcome() outcome {
	if c.Report == nil {
		return outcome{"NOT JUDGED", "unjudged", "–"}
	}
	return outcomeOf(c.Report.Outcome)
}

// explains is what a checker makes sure of, in a sentence.
func explains(id string) string { return narrate.Checker(id).What }

// checkerRow is a checker's verdict on the page.
type checkerRow struct {
	*checkers.Verdict
	Story int  // number of its first story, 0 if it has none
	Open  bool // neither holds nor is out of place: what it makes sure of is told
}

// Checkers are the checkers that need attention, or the others.
func (c *collected) Checkers(open bool) []checkerRow {
	var out []checkerRow
	for _, o := range []checkers.Outcome{checkers.Violated, checkers.Inconclusive, checkers.Holds, checkers.NotApplicable} {
		for _, v := range c.verdicts() {
			r := checkerRow{Verdict: v, Open: o == checkers.Violated || o == checkers.Inconclusive}
			if i := slices.IndexFunc(c.Stories(), func(s *story) bool { return s.cause.finds(v.Checker) }); i >= 0 {
				r.Story = i + 1
			}
			if v.Outcome == o && r.Open == open {
				out = append(out, r)
			}
		}
	}
	return out
}

// secondsTo is a time of the run, with so many digits behind the point.
func secondsTo(ns int64, digits int) string {
	sign := ""
	if ns < 0 {
		sign, ns = "−", -ns
	}
	s := float64(ns) / 1e9
	if s < 3600 {
		return fmt.Sprintf("%s%.*f s", sign, digits, s)
	}
	whole := int64(s)
	return fmt.Sprintf("%s%d:%02d:%0*.*f", sign, whole/3600, whole/60%60, digits+3, digits, s-float64(whole/60*60))
}

// Clock is a time since the run's start, to a thousandth, as verdicts tell it.
func (c *collected) Clock(at int64) string { return c.ClockTo(at, 3) }

// ClockTo is Clock with so many digits behind the point.
func (c *collected) ClockTo(at int64, digits int) string {
	if at == 0 {
		return "no instant"
	}
	return secondsTo(at-c.From, digits)
}

// Width is that of the cells that the load was measured in.
func (c *collected) Width() int64 { return c.cells.width }

// Length is how long the run took.
func (c *collected) Length() int64 { return c.To - c.From }

// Start is when it began.
func (c *collected) Start() string {
	if c.From <= 0 {
		return ""
	}
	return time.Unix(0, c.From).UTC().Format("2006-01-02 15:04:05.000 UTC")
}

// Settings are what the cluster promised its clients.
func (c *collected) Settings() string {
	k := c.Run.Contract
	var out []string
	for _, x := range []struct {
		is   bool
		text string
	}{
		{k.Acks == -1, "acks=all"},
		{k.Acks == 1, "acks=1"},
		{k.MinISR > 0, fmt.Sprintf("min.insync.replicas %d", k.MinISR)},
		{k.Idempotent, "idempotent producers"},
		{k.Flush != "" && !c.Run.Outside(), "flush " + k.Flush}, // a setting of the reference broker
		{k.Unclean, "unclean election allowed"},
	} {
		if x.is {
			out = append(out, x.text)
		}
	}
	return strings.Join(out, ", ")
}

// mostBrokers bounds the brokers that are listed with their addresses.
const mostBrokers = 12

// Brokers are those of a cluster that Soak did not start.
func (c *collected) Brokers() string {
	all := c.Run.Attached.Brokers
	var out []string
	for _, b := range all[:min(len(all), mostBrokers)] {
		out = append(out, fmt.Sprintf("n%d at %s", b.ID, b.Address))
	}
	if more := len(all) - mostBrokers; more > 0 {
		out = append(out, fmt.Sprintf("%d more", more))
	}
	return strings.Join(out, ", ")
}
