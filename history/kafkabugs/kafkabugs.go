// Package kafkabugs is the table of Apache Kafka's known bugs: which releases have each, by what
// sign a violation shows it, and what provokes it. The checkers name violations by it, package
// scenario keeps runs from provoking the bugs, and docs/kafka-bugs.md lists them.
//
//	for _, b := range kafkabugs.Of(run.Server) {
//		fmt.Println(b.ID, b.What)
//	}
//
// It must not excuse anything: a violation with a name is still a violation.
package kafkabugs

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"soak/history"
	"soak/history/failure"
)

// Bug is a line of the table.
type Bug struct {
	ID       string // its ticket, or a name if it has none; verdicts store it
	What     string
	Sign     Sign      // "": only its facts name it, or nothing does
	Triggers []Trigger // none: any failover may provoke it
	Logs     string    // a part of the programming error that it logs, which is a sign too; "": none

	from, fixed release   // zero: all earlier releases have it, or all later ones
	spared      []patches // between those two, on branches that got the fix earlier or the cause later
	kraft       bool      // clusters with ZooKeeper do not have it
	protocol    bool      // it is a flaw of the protocol, so every correct server has it
	arriving    bool      // an upgrade meets it, so only the last release counts
	leaving     release   // and only an upgrade from a release before this one; zero: any
	symptoms    []symptom // any of them names it
	words       string    // replace those of Explain

	// The rest is for docs/kafka-bugs.md.
	harm     failure.Rank
	safe     string // what protects, apart from an upgrade
	scenario string // the arguments of soak run that provoke it
	command  string // or those of another command
	seen     string // the release for that command
	note     string // what else the command needs
	unshown  bool   // no run has shown it on unchanged Kafka
}

// Of lists the bugs that a profile's server surely has. After an upgrade, both releases must have
// them. Any other server has only the flaws of the protocol. So has nil, which stands for the
// reference broker, or for an attached cluster: that may only imitate Kafka.
func Of(server *history.Server) []Bug {
	return slices.DeleteFunc(slices.Clone(table), func(b Bug) bool { return !b.protocol && !b.in(server) })
}

// LeftBehind lists the bugs that an upgrade ends: its first release has them, and its last one does
// not. Only a node that is not upgraded yet can show them.
func LeftBehind(server *history.Server) []Bug {
	if server == nil || !strings.Contains(server.Version, " to ") {
		return nil
	}
	versions := strings.Split(server.Version, " to ")
	first, last := *server, *server
	first.Version, last.Version = versions[0], versions[len(versions)-1]
	if _, isKnown := parseRelease(last.Version); !isKnown { // it may have any bug
		return nil
	}
	return slices.DeleteFunc(Of(&first), func(b Bug) bool { return b.protocol || b.arriving || b.in(&last) })
}

// After lists the bugs that came with a later release than a server's. It has only those with a
// ticket, as nobody else has confirmed when the others began.
func After(server *history.Server) []Bug {
	own, isKnown := parseRelease(server.Version)
	isKafka := server.MetadataLog || strings.EqualFold(server.Software, "Kafka")
	if !isKnown || !isKafka {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(table), func(b Bug) bool {
		mayBeBackported := own.String() != server.Version // to a vendor's release
		return !strings.HasPrefix(b.ID, "KAFKA-") || !own.before(b.from) || mayBeBackported
	})
}

func (b Bug) in(s *history.Server) bool {
	if s == nil || !s.MetadataLog && (b.kraft || !strings.EqualFold(s.Software, "Kafka")) {
		return false
	}
	if b.from == (release{}) && b.fixed == (release{}) {
		return true
	}
	versions := strings.Split(s.Version, " to ")
	if b.leaving != (release{}) {
		first, known := parseRelease(versions[0])
		if !known || !first.before(b.leaving) {
			return false
		}
	}
	if b.arriving {
		versions = versions[len(versions)-1:]
	}
	for _, version := range versions {
		if !b.inVersion(version) {
			return false
		}
	}
	return true
}

func (b Bug) inVersion(version string) bool {
	r, known := parseRelease(version)
	if !known || !b.affects(r) {
		return false
	}
	// Confluent's later patches may have any fix of their branch.
	isVendorsPatch := r.String() != version && !strings.Contains(version, ".0-")
	return !isVendorsPatch || b.affects(release{r[0], r[1], math.MaxInt})
}

// patches are releases of one branch, from first on; before is not among them.
type patches struct{ first, before release }

// since are a release and the rest of its branch.
func since(first release) patches { return patches{first, release{first[0], first[1] + 1, 0}} }

func (b Bug) affects(r release) bool {
	for _, p := range b.spared {
		if !r.before(p.first) && r.before(p.before) {
			return false
		}
	}
	return !r.before(b.from) && (b.fixed == release{} || r.before(b.fixed))
}

// formerIDs has pairs of an id that a release has used, and the same bug's id in the table.
var formerIDs = strings.NewReplacer("KAFKA-16992", "KAFKA-16692", "unstored-rotation", "KAFKA-20310")

// WithCurrentIDs replaces the former ids of bugs in a text. Users' known files, journals and stored
// verdicts still have them.
func WithCurrentIDs(text string) string { return formerIDs.Replace(text) }

// HarmsData reports whether the bug loses or corrupts data.
func (b Bug) HarmsData() bool { return b.harm >= failure.WrongData }

// HarmOf is the worst that the bug with an id is known to do; 0 for an id that the table lacks.
func HarmOf(id string) failure.Rank {
	if i := slices.IndexFunc(table, func(b Bug) bool { return b.ID == id }); i >= 0 {
		return table[i].harm
	}
	return 0
}

// CanBeAvoided reports whether a scenario can leave out what provokes the bug with an id.
func CanBeAvoided(id string) bool {
	return slices.ContainsFunc(table, func(b Bug) bool { return b.ID == id && len(b.Triggers) > 0 })
}

// What says what the bug with an id does. An id that the table lacks stands for itself.
func What(id string) string {
	if i := slices.IndexFunc(table, func(b Bug) bool { return b.ID == id }); i >= 0 {
		return table[i].What
	}
	return id
}

// Explain completes "This is …" for a bug's id. An id that the table lacks stands for itself.
func Explain(id string) string {
	i := slices.IndexFunc(table, func(b Bug) bool { return b.ID == WithCurrentIDs(id) })
	if i < 0 {
		return id
	}
	b := table[i]
	if b.words != "" {
		return b.words
	}
	words := fmt.Sprintf("like a known bug of Kafka (%s): %s", b.ID, b.What)
	if b.fixed != (release{}) {
		words += fmt.Sprintf(". It is fixed in %s", b.fixed)
	}
	return words
}

// release is the major, minor and patch number of Apache Kafka.
type release [3]int

// parseRelease refuses any suffix but Confluent's: other vendors have their own numbers and fixes.
func parseRelease(version string) (r release, known bool) {
	version = ApacheRelease(version)
	_, err := fmt.Sscanf(version, "%d.%d.%d", &r[0], &r[1], &r[2])
	return r, err == nil && r.String() == version
}

func (r release) String() string { return fmt.Sprintf("%d.%d.%d", r[0], r[1], r[2]) }

func (r release) before(other release) bool { return slices.Compare(r[:], other[:]) < 0 }
