package known

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/chaos"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/input/userfile"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/clientharm"
	"soak/internal/text/hinted"
	"soak/internal/text/nearest"
)

const (
	// MaxFile is the size of the largest known file or gate file.
	MaxFile  = 1 << 20
	maxLimit = 1 << 40
	manual   = "docs/gate.md shows a gate file"
)

// GateFields are the other fields of a gate file, which Parse skips.
var GateFields = []string{
	"name", "drivers", "repetitions", "seeds", "profile", "release", "image", "set", "config", "client",
	"client_protocol", "thresholds", "time_budget", "retry_inconclusive", "scenarios",
}

// Load reads a known file, or the known_failures of a gate file. It refuses an expired entry.
func Load(path string, now time.Time) (*File, error) {
	src, err := ReadText(path)
	if err != nil {
		return nil, err
	}
	return Parse(path, src, now)
}

// ReadText returns the bytes of a known file or a gate file.
func ReadText(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err == nil && (!info.Mode().IsRegular() || info.Size() > MaxFile) {
		return nil, &hinted.Problem{Msg: fmt.Sprintf("%s is no gate file: want a regular file of at most %d MiB", path, MaxFile>>20), Hint: manual}
	}
	src, err := userfile.ReadFile(path, MaxFile)
	if err != nil {
		return nil, &hinted.Problem{Msg: "reading the gate file", Err: err, Hint: manual}
	}
	return src, nil
}

// Parse reads known_failures from the text of a known file or a gate file. name is the file's name
// for messages. A blank file has no entries.
func Parse(name string, src []byte, now time.Time) (*File, error) {
	f := &File{}
	if isBlank(src) {
		return f, nil
	}
	err := yamlfile.Read(name, "the gate", src, func(o *yamlfile.Object) {
		f = Read(o, name, nil, now)
		o.Names(GateFields) // allows these fields, without reading them
	})
	if e, isOfFile := errors.AsType[*yamlfile.Error](err); isOfFile {
		return nil, &hinted.Problem{Msg: e.Error(), Hint: cmp.Or(e.Hint, manual)}
	}
	return f, err
}

// noContent matches the markers of YAML documents, and comments.
var noContent = regexp.MustCompile(`(?m)^(---|\.\.\.)|#.*$`)

// isBlank reports whether a YAML file has nothing but comments, document markers and white space.
func isBlank(src []byte) bool {
	text, err := userfile.Text(src)
	return err == nil && strings.TrimSpace(noContent.ReplaceAllString(userfile.UnixLines(text), "")) == ""
}

// Read reads the field known_failures of a file. scenarios are those that entries may name; nil
// allows any.
func Read(o *yamlfile.Object, file string, scenarios []string, now time.Time) *File {
	f := &File{}
	yamlfile.List(o, "known_failures", "known failure", &f.Entries, func(o *yamlfile.Object, e *Entry) {
		e.read(o, now)
		if e.Scenario != "" && scenarios != nil && !slices.Contains(scenarios, e.Scenario) {
			o.Fail("scenario", "the gate has "+strings.Join(scenarios, ", "), "the gate has no scenario %q", e.Scenario)
		}
		kinds := checkers.KindsOf(e.Checker)
		hasUnknownKind := len(kinds) > 0 && !slices.Contains(kinds, e.Kind)
		if hasUnknownKind { // only a warning, as earlier releases allowed such a signature
			f.Warnings = append(f.Warnings, fmt.Sprintf("%s:%d: %s has no kind %q, so this entry accepts nothing; it has %s",
				file, o.Line("signature"), e.Checker, e.Kind, strings.Join(kinds, ", ")))
		}
	})
	return f
}

// read fills the entry from one item of known_failures. It reports each invalid field to o, and
// also an entry that has expired.
func (e *Entry) read(o *yamlfile.Object, now time.Time) {
	var signature, expires string
	var maxLost int64
	o.Text("failure", &e.Failure, "")
	o.Text("signature", &signature, "")
	yamlfile.Value(o, "after", &e.After, "", parseCause)
	o.Text("request", &e.Request, "")
	o.Text("scenario", &e.Scenario, "")
	yamlfile.Number(o, "max_lost", &maxLost, 0, 0, maxLimit)
	if o.Has("max_lost") {
		e.MaxLost = &maxLost
	}
	yamlfile.Number(o, "max_violations", &e.MaxViolations, 0, 1, maxLimit)
	yamlfile.Value(o, "rank", &e.Rank, 0, parseRank)
	yamlfile.Values(o, "kinds", &e.Kinds, parseKind)
	o.Text("owner", &e.Owner, "")
	o.Text("expires", &expires, "")
	o.Text("why", &e.Why, "")
	o.Object("facts", false, e.readDefect)
	o.Text("probe", &e.Probe, "")
	o.Word("harm", (*string)(&e.Harm), probeHarms...)
	yamlfile.Values(o, "versions", &e.Versions, parseVersion)
	o.Text("known_bug", &e.KnownBug, "")
	o.Text("gap", &e.Gap, "")

	e.readSubject(o, signature)
	if e.Owner == "" {
		o.Fail("", "owner: who answers for it", "it has no owner")
	}
	day, err := time.Parse(time.DateOnly, expires)
	e.Until = day.AddDate(0, 0, 1)
	switch {
	case err != nil:
		o.Fail("expires", "expires: 2026-12-31", "expires: want a day")
	case !now.Before(e.Until):
		o.Fail("expires", "fix the failure, or let its owner set another day", "%s expired on %s (owner: %s)", e.Name(), expires, e.Owner)
	}
}

// readSubject completes and checks what the entry accepts: one gap, known bug, check of the probe,
// signature or failure. It reports to o each field that does not go with that subject.
func (e *Entry) readSubject(o *yamlfile.Object, signature string) {
	forbidFields := func(subject, hint string, fields ...string) {
		for _, field := range fields {
			if o.Has(field) {
				o.Fail(field, hint, "%s does not go with %s", field, subject)
			}
		}
	}
	if e.Probe == "" && (o.Has("harm") || o.Has("versions")) {
		o.Fail("", "probe: fetch-beyond-end", "harm and versions need probe")
	}
	switch {
	case e.Gap != "":
		forbidFields("gap", "make two entries", "failure", "signature", "probe", "known_bug", "facts", "max_lost", "max_violations", "after", "request", "rank", "kinds")
	case e.KnownBug != "":
		forbidFields("known_bug", "make two entries", "failure", "signature", "probe", "facts", "after", "request")
		e.readKnownBug(o)
	case e.Probe != "":
		forbidFields("probe", "copy the entry from soak probe --known", "failure", "signature", "scenario", "max_lost", "max_violations", "after", "request", "rank", "kinds")
	case e.Failure == "": // only a signature is left
		forbidFields("signature", "write failure instead of signature", "kinds")
		e.readSignature(o, signature)
	case signature != "":
		o.Fail("signature", "keep failure, which covers the signatures of its consequences too", "it has both a failure and a signature")
	default:
		e.checkFailure(o)
	}
}

// readKnownBug replaces an older id in KnownBug with the current one, and reports an unknown bug to
// o.
func (e *Entry) readKnownBug(o *yamlfile.Object) {
	e.KnownBug = kafkabugs.WithCurrentIDs(e.KnownBug)
	isListed := kafkabugs.Explain(e.KnownBug) != e.KnownBug // Explain returns an unknown id as it is
	if !isListed && e.KnownBug != AllBugs {
		o.Fail("known_bug", "write all, or a name from docs/kafka-bugs.md", "%q is no known bug of Kafka", e.KnownBug)
	}
	// Earlier releases of `soak accept` wrote this entry, and only for bugs that had lost no data.
	isGenerated := e.KnownBug == AllBugs && strings.HasPrefix(e.Why, "Kafka itself has them")
	if isGenerated && e.MaxLost == nil {
		e.MaxLost = new(int64(0))
	}
}

// readSignature fills Checker, Kind and Place from a text such as "no-crash/panic @ kill", in which
// the place is optional. It reports a malformed text or an unknown checker to o.
func (e *Entry) readSignature(o *yamlfile.Object, signature string) {
	checkerAndKind, place, hasPlace := strings.Cut(signature, " @ ")
	e.Checker, e.Kind, _ = strings.Cut(strings.TrimSpace(checkerAndKind), "/")
	e.Place = strings.TrimSpace(place)
	lacksPlace := hasPlace && e.Place == ""
	if e.Checker == "" || e.Kind == "" || lacksPlace {
		o.Fail("signature", "failure: records-lost, as a failed gate prints it; or signature: no-crash/panic @ kill", "%q is no signature", signature)
	}
	var ids []string
	for _, c := range checkers.List() {
		ids = append(ids, c.ID)
	}
	if !slices.Contains(ids, e.Checker) {
		o.Fail("signature", didYouMean(e.Checker, ids, "soak checkers lists them"), "unknown checker %q", e.Checker)
	}
}

// checkFailure reports to o if Soak has no failure with the entry's name, ignoring a detail after
// ":". A checker without a fixed list of kinds may have any failure "checker/NAME".
func (e *Entry) checkFailure(o *yamlfile.Object) {
	name, _, _ := strings.Cut(e.Failure, ":")
	names := checkers.FailureNames()
	checker, _, hasChecker := strings.Cut(name, "/")
	allowsAnyName := hasChecker && len(checkers.KindsOf(checker)) == 0
	if slices.Contains(names, name) || allowsAnyName {
		return
	}
	hint := didYouMean(name, names, "copy it from the failed gate, or from soak list --failures")
	if hasChecker {
		hint = "that is a signature: write signature instead of failure"
	}
	o.Fail("failure", hint, "unknown failure %q", name)
}

// didYouMean suggests the known word that is nearest to a misspelled one, or returns otherwise.
func didYouMean(word string, known []string, otherwise string) string {
	if near := nearest.Word(word, known); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	return otherwise
}

// AppFaults are the kinds of fault of `soak app`, whose package this one must not import.
var AppFaults = []string{
	"hold", "hold-topic", "hold-one", "dependency-hold", "dependency-kill", "dependency-delay",
	"dependency-outage", "dependency-errors", "dependency-start", "dependency-lost-response", "reject",
	"before-commit", "before-end", "after-end", "ahead", "after-commit", "sigkill", "lost-response",
	"lost-responses", "errors", "slow-offsets", "rebalance", "sigterm", "kill-coordinator", "kill-leader",
	"zombie", "upgrade",
}

// parseCause reads the field after, such as "kill", "kill or pause" or "unknown". It refuses a word
// that is no kind of fault.
func parseCause(text string) (failure.Cause, error) {
	others := []string{string(failure.UnknownCause), history.BrokerAway, history.LeadersMoved}
	kinds := slices.Concat(chaos.KindNames(), AppFaults, others)
	faults := failure.Cause(text).Faults()
	for _, kind := range faults {
		if !slices.Contains(kinds, kind) {
			hint := didYouMean(kind, kinds, "copy the entry from the failed gate, or let soak accept write it")
			return "", &yamlfile.Error{Msg: fmt.Sprintf("%q is no kind of fault", kind), Hint: hint}
		}
	}
	return failure.CauseOf(faults), nil
}

var probeHarms = []string{
	string(clientharm.Data), string(clientharm.Crash), string(clientharm.Hang),
	string(clientharm.Failure), string(clientharm.Unknown), string(clientharm.None),
}

func parseRank(text string) (rank failure.Rank, err error) {
	_ = rank.UnmarshalText([]byte(text)) // an unknown name gives no rank
	if rank == 0 {
		return 0, &yamlfile.Error{Msg: fmt.Sprintf("%q is no rank of harm", text), Hint: "write one such as hang, crash, wrong-data or loss"}
	}
	return rank, nil
}

// parseKind checks only the form of a kind of violation, as a user's own checker may have any.
func parseKind(text string) (string, error) {
	if checker, kind, _ := strings.Cut(text, "/"); checker == "" || kind == "" {
		return "", &yamlfile.Error{Msg: fmt.Sprintf("%q is no kind of violation", text), Hint: "kinds: [acked-records/lost-tail]"}
	}
	return text, nil
}

func parseVersion(text string) (int16, error) {
	v, err := strconv.ParseUint(text, 10, 15) // 15 bits hold every int16 that is not negative
	if err != nil {
		return 0, &yamlfile.Error{Msg: fmt.Sprintf("%q is no version of a request", text), Hint: "versions: [0, 1]"}
	}
	return int16(v), nil
}

// readDefect reads the entry's field facts into Defect, by which a hunt recognizes the failure
// under other names. The rank is required, as it limits the harm that the entry accepts.
func (e *Entry) readDefect(o *yamlfile.Object) {
	d := &failure.Finding{}
	var rank string
	o.Text("rank", &rank, "")
	o.Text("request", &d.Facts.Request, "")
	o.Text("field", &d.Facts.Field, "")
	o.Text("got", &d.Facts.Got, "")
	o.Text("due", &d.Facts.Due, "")
	o.Text("place", &d.Facts.Place, "")
	o.Text("odd", &d.Facts.Odd, "")
	yamlfile.Values(o, "aliases", &d.Aliases, func(name string) (string, error) { return name, nil })
	_ = d.Rank.UnmarshalText([]byte(rank)) // an unknown name gives no rank
	if d.Rank == 0 {
		o.Fail("rank", "soak accept writes the facts", "want the rank of the worst harm to accept, such as failing-request")
	}
	e.Defect = d
}
