package commands

import (
	"fmt"
	"regexp"
)

// These patterns only warn. A script can hide any command, and the data may be on a volume.
var (
	deletesPod       = regexp.MustCompile(`(?si)\b(kubectl|oc)\b.*\s(delete|drain|scale|rollout\s+restart)\s`)
	forces           = regexp.MustCompile(`\s--force\b`)
	removesContainer = regexp.MustCompile(`\b(docker|podman)(-compose|\s+compose)\b[^;&|\n]*\s(down|rm)(\s|$)|\b(docker|podman)(\s+container)?\s+rm\s`)
)

// Warnings say where commands may do more harm than an outage, or another fault than their name
// says. Show them before the user agrees.
func Warnings(brokers []Broker) []string {
	var warnings []string
	warn := func(text string, applies func(Broker) bool) {
		var ids []int32
		for _, b := range brokers {
			if applies(b) {
				ids = append(ids, b.ID)
			}
		}
		if len(ids) > 0 {
			warnings = append(warnings, fmt.Sprintf("commands of broker %s: %s", list(ids), text))
		}
	}
	warn("deleting a pod erases its ephemeral storage (emptyDir), and with it topics that have one replica; "+
		"signal the process instead, as docs/your-cluster.md shows", func(b Broker) bool { return b.endsBy(deletesPod) })
	warn("kill deletes the pod, which sends SIGTERM first, even with --force: it is recorded as a kill, but tests no crash",
		func(b Broker) bool { return deletesPod.MatchString(b.Kill) })
	warn("with --force, the new pod may start while the old broker still runs",
		func(b Broker) bool { return b.endsBy(deletesPod) && b.endsBy(forces) })
	warn("removing a container loses its data, unless that is on a named volume or bind mount; kill or stop it instead",
		func(b Broker) bool { return b.endsBy(removesContainer) })
	return warnings
}

func (b Broker) endsBy(command *regexp.Regexp) bool {
	return command.MatchString(b.Kill) || command.MatchString(b.Stop)
}
