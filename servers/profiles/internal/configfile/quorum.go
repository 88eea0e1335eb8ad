package configfile

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file reads what a node's settings say about the KRaft controllers.

const (
	votersKey    = "controller.quorum.voters"
	bootstrapKey = "controller.quorum.bootstrap.servers"
)

var (
	voterEntry = regexp.MustCompile(`^0*(\d+)@.`)
	// placeholder finds the marks of templates, as in ${X}, {{x}}, <%= x %>, %X%, @X@ and __X__.
	placeholder = regexp.MustCompile(`[${<%]|^@\w+@|__\w+__`)
)

// Quorum is what a node knows of the controllers.
type Quorum struct {
	Voters []string // the ids of a static quorum, sorted
	Named  int      // how many controllers it lists, also as bootstrap servers of a dynamic quorum
	Hidden bool     // a variable or a template may stand for several
}

// Quorum reads controller.quorum.voters, or else the bootstrap servers.
func (n Node) Quorum() (q Quorum) {
	key := votersKey
	if n.Outline(key) == "" {
		key = bootstrapKey
	}
	entries := strings.Fields(strings.ReplaceAll(n.Outline(key), ",", " "))
	for _, entry := range entries {
		if m := voterEntry.FindStringSubmatch(entry); m != nil {
			q.Voters = append(q.Voters, m[1])
		} else if placeholder.MatchString(entry) {
			return Quorum{Hidden: true}
		}
	}
	slices.Sort(q.Voters)
	q.Named = len(entries)
	return q
}

// QuorumMistake says why Kafka refuses a node's id, roles or voters; "" if it does not. A run would
// fix these, as it has its own.
func (n Node) QuorumMistake() string {
	names := strings.Split(n.roleNames(), ",")
	if n.Scripted || n.Settings[roles] == "" || placeholder.MatchString(n.Settings[roles]) {
		return ""
	}
	q, id := n.Quorum(), n.ID()
	votes, isController := slices.Contains(q.Voters, id), slices.Contains(names, "controller")
	brokerID, err := strconv.ParseUint(n.Settings["broker.id"], 10, 31)
	twoIDs := err == nil && strconv.FormatUint(brokerID, 10) != id
	switch {
	case !slices.Contains([]string{"broker", "controller", "broker,controller"}, n.roleNames()):
		return roles + " must be broker, controller, or both"
	case id == "" || q.Hidden:
		return ""
	case n.Literal && twoIDs:
		return "node.id and broker.id must be equal"
	case n.Outline(votersKey) != "" && len(q.Voters) < q.Named:
		return votersKey + ": each voter must be written as ID@HOST:PORT"
	case q.Named == 0 && n.Literal && n.whole():
		return fmt.Sprintf("with %s, it needs %s or %s", roles, votersKey, bootstrapKey)
	case q.Voters != nil && isController && !votes:
		return fmt.Sprintf("node %s is a controller, so it must be in %s", id, votersKey)
	case votes && !isController:
		return fmt.Sprintf("node %s is only a broker, so it must not be in %s", id, votersKey)
	}
	return ""
}
