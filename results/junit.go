package results

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
)

type junitSuites struct {
	XMLName xml.Name `xml:"testsuites"`
	Suites  []Suite  `xml:"testsuite"`
}

// Suite is a test suite of a junit.xml.
type Suite struct {
	Name      string `xml:"name,attr"`
	Tests     int    `xml:"tests,attr"`
	Failures  int    `xml:"failures,attr"`
	Errors    int    `xml:"errors,attr"`
	Skipped   int    `xml:"skipped,attr"`
	Time      string `xml:"time,attr"`
	Timestamp string `xml:"timestamp,attr,omitempty"`
	Cases     []Case `xml:"testcase"`
	Output    string `xml:"system-out,omitempty"` // the run's summary
}

// Case is a test case.
type Case struct {
	Name    string       `xml:"name,attr"`
	Class   string       `xml:"classname,attr"`
	Failure *CaseProblem `xml:"failure"`
	Error   *CaseProblem `xml:"error"`
	Skipped *CaseProblem `xml:"skipped"`
	Output  string       `xml:"system-out,omitempty"` // what the checker excused
}

// CaseProblem is why a case failed, erred or was skipped.
type CaseProblem struct {
	Type    string `xml:"type,attr,omitempty"`
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// MarshalXML begins the element's text with the message, because GitLab shows no attribute.
func (p CaseProblem) MarshalXML(enc *xml.Encoder, start xml.StartElement) error {
	type plain CaseProblem // has no MarshalXML
	p.Text = strings.TrimSpace(p.Message + "\n" + p.Text)
	return enc.EncodeElement(plain(p), start)
}

// junitShown bounds the violations of a checker: build servers choke on large files.
const junitShown = 20

// GapCase is the name of a gap's test case.
func GapCase(gap history.Gap) string { return "gap " + gap.Name }

// SuiteOf gives a verdict in the form that build servers read: a test suite of the checkers. A
// violation and missing evidence are failures (of types "violated" and "inconclusive"), a harness
// that failed is an error, and a checker that does not apply is skipped.
func SuiteOf(run *history.Run, rep *checkers.Report) Suite { return suiteOf(run, rep, nil, 0) }

func suiteOf(run *history.Run, rep *checkers.Report, faults []history.Fault, outage time.Duration) Suite {
	start, end := Span(run)
	s := Suite{
		Name: "soak " + run.Scenario + " on " + run.Driver,
		Time: fmt.Sprintf("%.3f", time.Duration(end-start).Seconds()),
	}
	if start != 0 {
		s.Timestamp = time.Unix(0, start).UTC().Format("2006-01-02T15:04:05")
	}
	class := "soak." + run.Scenario + "." + run.Driver
	n := narrate.Narrator{Run: run, Faults: faults}
	s.Output = n.Summary(rep, outage).Text()
	for _, gap := range rep.Gaps {
		s.Cases = append(s.Cases, Case{Name: GapCase(gap), Class: class, Failure: &CaseProblem{Type: "inconclusive", Message: gap.What, Text: gap.Advice}})
	}
	for _, v := range narrate.ByHarm(rep).Verdicts {
		c := Case{Name: v.Checker, Class: class}
		for _, x := range v.Excused {
			c.Output += "excused: " + n.Excusal(x) + "\n"
		}
		switch v.Outcome {
		case checkers.Violated:
			c.Failure = &CaseProblem{Type: "violated", Message: narrate.Total(&v), Text: violationText(n, v.Violations)}
		case checkers.Inconclusive:
			c.Failure = &CaseProblem{Type: "inconclusive", Message: v.Reason}
		case checkers.NotApplicable:
			c.Skipped = &CaseProblem{Message: v.Reason}
		}
		s.Cases = append(s.Cases, c)
	}
	if rep.LeftOut != "" {
		s.Cases = append(s.Cases, Case{Name: "all faults of the scenario", Class: class, Skipped: &CaseProblem{Message: rep.LeftOut}})
	}
	s.Cases = append(s.Cases, unjudgedCases(run.Server, class)...)
	if run.HarnessError != "" {
		s.Cases = append(s.Cases, Case{Name: "harness", Class: class,
			Error: &CaseProblem{Type: "harness", Message: run.HarnessError}})
	}
	s.Count()
	return s
}

// unjudgedCases are skipped: the rules that the user's files cannot answer, and what was assumed.
func unjudgedCases(server *history.Server, class string) (cases []Case) {
	if server == nil {
		return nil
	}
	for _, r := range server.Rules {
		if r.Outcome == history.RuleNotJudged {
			why := &CaseProblem{Message: "not judged: " + r.Missing + ": " + r.Reason}
			cases = append(cases, Case{Name: "rule " + r.Kind, Class: class, Skipped: why})
		}
	}
	if server.Assumed != nil {
		why := &CaseProblem{Message: "assumed: " + strings.Join(server.Assumed, "; ")}
		cases = append(cases, Case{Name: "assumptions about the files", Class: class, Skipped: why})
	}
	return cases
}

// Count sums the cases up.
func (s *Suite) Count() {
	s.Tests, s.Failures, s.Errors, s.Skipped = len(s.Cases), 0, 0, 0
	for _, c := range s.Cases {
		switch {
		case c.Failure != nil:
			s.Failures++
		case c.Error != nil:
			s.Errors++
		case c.Skipped != nil:
			s.Skipped++
		}
	}
}

// EncodeSuites is a junit.xml.
func EncodeSuites(suites ...Suite) ([]byte, error) {
	var buf bytes.Buffer
	buf.WriteString(xml.Header)
	enc := xml.NewEncoder(&buf)
	enc.Indent("", "  ")
	if err := enc.Encode(junitSuites{Suites: suites}); err != nil {
		return nil, fmt.Errorf("encoding %s: %w", JUnitFile, err)
	}
	buf.WriteByte('\n')
	return buf.Bytes(), nil
}

func violationText(n narrate.Narrator, vs []checkers.Violation) string {
	var b strings.Builder
	for i, v := range vs {
		if i == junitShown {
			fmt.Fprintf(&b, "and %d more, in %s\n", len(vs)-i, VerdictFile)
			break
		}
		fmt.Fprintf(&b, "%s: %s\n", v.Kind, n.Violation(&v))
	}
	return b.String()
}

// Span gives the first and the last time of the run's phases, in Unix ns; 0, 0 if it had none.
func Span(run *history.Run) (start, end int64) {
	for _, p := range run.Phases {
		if start == 0 || p.Start < start {
			start = p.Start
		}
		end = max(end, p.Start, p.End)
	}
	if run.Search != nil && run.SimHash == 0 { // a simulation's phases are in virtual time
		end = max(end, run.Search.End)
	}
	return start, end
}

// SinceStart gives the time since the run's start. False where either is unknown.
func SinceStart(run *history.Run, t int64) (time.Duration, bool) {
	start, _ := Span(run)
	if start == 0 || t == 0 {
		return 0, false
	}
	return time.Duration(t - start), true
}
