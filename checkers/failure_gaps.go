package checkers

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// A failure can keep the checkers from their evidence: the final read cannot pass a transaction
// that hangs. Whoever accepts the failure could never have a passing run, unless that gap goes with
// it. This file says which gaps a failure causes. Any other gap stays one.

// blockages has the words of each such gap, with the test for a part that causes it.
var blockages = []struct {
	words  []string
	causes func(r *Report, p *part, gap string) bool
	// isExclusive says that no later row explains a gap with these words.
	isExclusive bool
}{
	{
		words:       []string{"open transaction"},
		causes:      inSameTopic("transaction-hangs", "timeout-missed"),
		isExclusive: true,
	},
	{
		words:  []string{"was not read to its end"},
		causes: inSameTopic("transaction-hangs"),
	},
	{
		words: []string{
			"was never read", "read back", "replicas read to their end", "was not read to its end",
			"could not be read", "nodes described", unrecovered, notRecovered, "never injected: no node was",
			"the final read of",
		},
		causes: (*Report).isKeptFromServing,
	},
	{
		words:  []string{"offsets may have been used again"},
		causes: inSameTopic("records-lost"),
	},
}

const (
	unrecovered  = "not seen to recover" // A node did not come back after a fault.
	notRecovered = "had not recovered"   // The cluster was unhealthy at the end.
)

// lacksFaults matches the gaps of a schedule that did not come to its end.
var lacksFaults = regexp.MustCompile(`^faults [a-z ]*[0-9]+ of [0-9]+$|never injected`)

// restOfList stands for the gaps beyond those that a verdict lists. It goes with the listed ones.
var restOfList = regexp.MustCompile(`^and [0-9,]+ more$`)

// A verdict stores its gaps as sentences, which name nodes and partitions as in "orders-0 on n1".
var (
	nodeName      = regexp.MustCompile(`(?:^|[ (])n([0-9]+)\b`)
	partitionName = regexp.MustCompile(`(?:^|\b(?:of|in) )(([\w.-]+)-[0-9]+)(?:$|[ ,:;])`)
)

func nodesIn(sentence string) (nodes []int32) {
	for _, match := range nodeName.FindAllStringSubmatch(sentence, -1) {
		if n, err := strconv.ParseInt(match[1], 10, 32); err == nil {
			nodes = append(nodes, int32(n))
		}
	}
	return nodes
}

// partitionIn returns the first partition that a sentence names, and its topic; "" if none.
func partitionIn(sentence string) (partition, topic string) {
	match := partitionName.FindStringSubmatch(sentence)
	if match == nil {
		return "", ""
	}
	return match[1], match[2]
}

// nodesOf returns the nodes that a violation is about; nil if it does not say.
func nodesOf(v *Violation) []int32 {
	switch {
	case len(v.Facts.AtFault) > 0:
		return v.Facts.AtFault
	case len(v.Nodes) > 0:
		return v.Nodes
	}
	return nodesIn(v.Sentence)
}

func haveCommonNode(a, b []int32) bool {
	return slices.ContainsFunc(a, func(n int32) bool { return slices.Contains(b, n) })
}

// inSameTopic returns a test for a defect with one of these names in the gap's topic. A transaction
// spans partitions, and a coordinator's defect has no topic at all.
func inSameTopic(names ...string) func(*Report, *part, string) bool {
	return func(_ *Report, p *part, gap string) bool {
		_, topic := partitionIn(gap)
		isInTopic := func(v *Violation) bool { return topic == "" || v.Facts.Topic == "" || v.Facts.Topic == topic }
		return slices.Contains(names, p.Name) && slices.ContainsFunc(p.kept, isInTopic)
	}
}

// isKeptFromServing reports whether a part has kept the node or the partition of a gap from serving
// until the run ended.
func (r *Report) isKeptFromServing(p *part, gap string) bool {
	isOfWholeCluster := p.isStop() || p.causes == everywhere
	if isOfWholeCluster {
		return r.hasEndedUnhealthy()
	}
	isStuck := slices.Contains([]string{"no-recovery", "role-not-taken", "follower-stuck", "replica-stays-out"}, p.Name)
	switch {
	case p.Harm == HarmCrash:
		down := r.nodesLeftDown()
		return slices.ContainsFunc(p.kept, func(v *Violation) bool {
			return haveCommonNode(nodesOf(v), down) && r.concerns(v, gap)
		})
	case isStuck:
		isUnhealthy := r.hasEndedUnhealthy()
		return slices.ContainsFunc(p.kept, func(v *Violation) bool {
			return (isUnhealthy || v.Facts.Unfinished) && r.concerns(v, gap)
		})
	}
	return false
}

// concerns reports whether a gap is about the node or the partition of a violation. A gap that
// names neither sums up those that do, and a violation that names neither is of the whole cluster.
func (r *Report) concerns(v *Violation, gap string) bool {
	nodes, gapNodes := nodesOf(v), nodesIn(gap)
	partition, topic := partitionIn(gap)
	subject := v.Facts.Subject()
	switch {
	case nodes == nil && subject == "", gapNodes == nil && partition == "":
		return true
	case subject != "" && (subject == partition || subject == topic):
		return true
	case gapNodes != nil:
		return haveCommonNode(nodes, gapNodes)
	}
	// The gap names only a partition. That concerns the node if it has an unread replica there.
	return slices.ContainsFunc(r.AllGaps(), func(other Gap) bool {
		otherPartition, _ := partitionIn(other.What)
		return otherPartition == partition && haveCommonNode(nodes, nodesIn(other.What))
	})
}

// signsOfNoRecovery returns the sentences which say that the run ended with an unhealthy cluster.
func (r *Report) signsOfNoRecovery() (sentences []string) {
	for _, v := range r.Verdicts {
		for _, sentence := range append([]string{v.Reason}, v.Missing...) {
			if strings.Contains(sentence, unrecovered) || strings.Contains(sentence, notRecovered) {
				sentences = append(sentences, sentence)
			}
		}
		for _, x := range v.Violations {
			if x.Kind == judge.KindUnrecovered {
				sentences = append(sentences, x.Sentence)
			}
		}
	}
	return sentences
}

func (r *Report) hasEndedUnhealthy() bool { return r.signsOfNoRecovery() != nil }

// nodesLeftDown lists the nodes that were not seen to come back.
func (r *Report) nodesLeftDown() []int32 { return nodesIn(strings.Join(r.signsOfNoRecovery(), " ")) }

// IsOfFailure reports whether one of the report's failures explains a gap. None does in a run that
// Soak itself has not completed.
func (r *Report) IsOfFailure(gap Gap) bool {
	if r.Outcome != Violated || r.HarnessError != "" || gap.Name != "" {
		return false
	}
	isAbout := func(words string) bool { return strings.Contains(gap.What, words) }
	if isAbout("interrupted") {
		return false
	}
	if r.isUndecidedRepeat(gap) {
		return true
	}
	if restOfList.MatchString(gap.What) {
		return r.explainsListBefore(gap)
	}
	if lacksFaults.MatchString(gap.What) { // the schedule waits in vain for a node that stays down
		staysDown := func(other Gap) bool {
			return strings.Contains(other.What, unrecovered) && r.isBlocked(other.What)
		}
		if slices.ContainsFunc(r.AllGaps(), staysDown) {
			return true
		}
	}
	return r.isBlocked(gap.What)
}

// isBlocked reports whether a row of blockages explains a gap.
func (r *Report) isBlocked(gap string) bool {
	for _, b := range blockages {
		if !slices.ContainsFunc(b.words, func(words string) bool { return strings.Contains(gap, words) }) {
			continue
		}
		isCaused := slices.ContainsFunc(r.parts(), func(p *part) bool { return b.causes(r, p, gap) })
		if isCaused || b.isExclusive {
			return isCaused
		}
	}
	return false
}

// explainsListBefore reports whether failures explain all listed gaps of each checker whose list
// ends with rest.
func (r *Report) explainsListBefore(rest Gap) bool {
	var listed []string
	for _, v := range r.Verdicts {
		if slices.Contains(v.Missing, rest.What) {
			listed = append(listed, v.Missing...)
		}
	}
	listed = slices.DeleteFunc(listed, restOfList.MatchString)
	isOpen := func(what string) bool { return !r.IsOfFailure(Gap{Gap: history.Gap{What: what}}) }
	return len(listed) > 0 && !slices.ContainsFunc(listed, isOpen)
}

// isUndecidedRepeat reports whether a gap is a further case of an outage that the run has proved
// elsewhere. It would be accepted if it were a violation.
func (r *Report) isUndecidedRepeat(gap Gap) bool {
	for _, v := range r.Verdicts {
		for _, x := range v.Excused {
			isGap := x.Ruling == RulingInconclusive && x.Example != "" && strings.HasPrefix(gap.What, x.Example)
			isProved := v.Totals.Kinds[x.Kind] > 0
			if isGap && isProved && defectOf(partKey{checker: v.Checker, kind: x.Kind}).Harm == HarmOutage {
				return true
			}
		}
	}
	return false
}
