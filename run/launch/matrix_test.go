package launch

import (
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/drivers/commands"
	"soak/drivers/docker"
	"soak/drivers/kubernetes"
	"soak/drivers/process"
	"soak/servers"
	"soak/servers/profiles"
)

// clusters are what each kind of cluster can have, asked as a run asks it.
type clusters struct {
	sim, process, docker              chaos.Capabilities // with the reference broker
	bare, kafka, upgraded             chaos.Capabilities // profiles in containers; bare has no section disk
	commands, compose, pods, attached chaos.Capabilities // the last is what a scenario keeps there
}

func allClusters(t *testing.T) (c clusters) {
	t.Helper()
	reference := func(can chaos.Capabilities) chaos.Capabilities {
		for kind := range can {
			if why := chaos.ReferenceLacks(kind); why != "" {
				can[kind] = why
			}
		}
		return can.OnServer(servers.Config{}.Profile())
	}
	c.sim, c.process, c.docker = sim.Capabilities(), reference(process.Capabilities()), reference(docker.Capabilities())

	kafka, err := profiles.BuiltIn("kafka").ForImage(nil, "--set")
	if err != nil {
		t.Fatal(err)
	}
	c.bare, c.kafka = docker.Capabilities().OnServer(servers.Profile{Silent: true}), docker.Capabilities().OnServer(kafka)
	kafka.Next = &servers.Profile{} // as with --to
	c.upgraded = docker.Capabilities().OnServer(kafka)

	only := func(kinds []string) chaos.Capabilities {
		can := chaos.Capabilities{}
		for _, kind := range kinds {
			can[kind] = ""
		}
		return can
	}
	c.commands = only(commands.Broker{Kill: "x", Stop: "x", Pause: "x"}.Kinds())
	c.compose, c.pods = only(new(docker.Borrowed).Capabilities().Kinds()), only(kubernetes.Kinds())
	c.attached = only(slices.DeleteFunc(chaos.KindNames(), func(kind string) bool { return !keptWhenAttached(t, kind) }))
	return c
}

func keptWhenAttached(t *testing.T, kind string) bool {
	t.Helper()
	k := chaos.KindOf(kind)
	if k.ByHand() {
		return false
	}
	s, err := scenario.Parse("s.yaml", []byte("topics: [{name: a}]\nworkloads: {produce: {}}\nfaults: [{"+k.Example()+", at: 3s}]"))
	if err != nil {
		t.Fatal(err)
	}
	s, _, err = s.Attached(scenario.AttachedFlags{})
	return err == nil && len(s.Faults) > 0
}

// A cell is y for yes, - for a kind that the cluster does not know, or one of refusals. The rows
// are written by hand, so that they check the needs in the table. A new kind needs no row.
const matrix = `
	                    sim process docker bare kafka upgraded commands compose pods attached
	kill                y   y       y      y    y     y        y        y       y    -
	stop                y   y       y      y    y     y        y        y       y    -
	restart-all         y   y       y      y    y     y        -        -       -    -
	rolling-restart     y   y       y      y    y     y        -        -       -    -
	crash-loop          y   y       y      y    y     y        -        -       -    -
	upgrade             -   to      to     to   to    y        -        -       -    -
	downgrade           -   to      to     to   to    y        -        -       -    -
	pause               y   y       y      y    y     y        y        y       y    -
	reassign            -   moves   moves  y    y     y        -        -       -    -
	partition           y   y       y      y    y     y        -        y       y    -
	partition-one-way   y   y       y      y    y     y        -        -       -    -
	bridge              y   y       y      y    y     y        -        -       -    -
	all-apart           y   y       y      y    y     y        -        -       -    -
	partition-clients   y   y       y      y    y     y        -        -       -    -
	flapping-partition  y   y       y      y    y     y        -        -       -    -
	connection-reset    y   y       y      y    y     y        -        -       -    -
	link-delay          y   y       y      y    y     y        -        -       -    -
	bandwidth           -   y       y      y    y     y        -        -       -    -
	packet-loss         y   proxy   y      y    y     y        -        -       -    -
	power-loss          y   y       y      logs y     y        -        -       -    -
	disk-loss           y   y       y      disk y     y        -        -       -    -
	disk-crash          y   points  points y    y     y        -        -       -    -
	disk-full           y   y       y      y    y     y        -        -       -    -
	slow-disk           y   y       y      y    y     y        -        -       -    -
	write-error         y   y       y      y    y     y        -        -       -    -
	fsync-error         y   y       y      y    y     y        -        -       -    -
	read-error          y   y       y      shim shim  shim     -        -       -    -
	bit-rot             y   y       y      logs y     y        -        -       -    -
	log-dir-failure     -   dirs    dirs   two  y     y        -        -       -    -
	raise-features      -   levels  levels kraft y    y        -        -       -    -
	clock-jump          y   clock   clock  y    y     y        -        -       -    -
	clock-rate          y   -       -      -    -     -        -        -       -    -
	slow-node           y   y       y      y    y     y        -        -       -    -
	client-crash        y   -       -      -    -     -        -        -       -    -
	request-late        y   y       y      y    y     y        -        -       -    y
	request-drop        y   y       y      y    y     y        -        -       -    y
	answer-drop         y   y       y      y    y     y        -        -       -    y
	request-delay       -   y       y      y    y     y        -        -       -    -
	answer-delay        -   y       y      y    y     y        -        -       -    -`

var refusals = map[string]string{
	"to":     "no other release of the server is named",
	"moves":  "the reference broker cannot move replicas",
	"proxy":  "a proxy of TCP connections loses no bytes",
	"logs":   "the profile does not name the server's logs (disk: logs)",
	"disk":   "the profile has no section disk, which says what a node may lose",
	"dirs":   "the reference broker has one log directory",
	"clock":  "the reference broker's clock can be stepped only in the simulator",
	"two":    "the nodes have no second log directory: a profile with extras: {log_dir: …} gives them one if the scenario has this fault",
	"levels": "the reference broker has no feature levels",
	"kraft":  "only Apache Kafka with KRaft has feature levels",
	"points": "the reference broker can be killed at a call only in the simulator, or as the profile black-box",
	"shim":   "only the reference broker has the fault shim that it takes",
}

func TestWhichClusterHasWhichFault(t *testing.T) {
	c := allClusters(t)
	columns := []chaos.Capabilities{c.sim, c.process, c.docker, c.bare, c.kafka, c.upgraded, c.commands, c.compose, c.pods, c.attached}
	lines := strings.Split(strings.TrimSpace(matrix), "\n")
	names := strings.Fields(lines[0])
	for _, line := range lines[1:] {
		cells := strings.Fields(line)
		for i, can := range columns {
			kind, want := cells[0], cells[i+1]
			if why, known := can[kind]; known != (want != "-") || why != refusals[want] {
				t.Errorf("%s on %s: known %t, refused for %q; want %s", kind, names[i], known, why, want)
			}
		}
	}
}

// The injectors of attached clusters know four plain actions. They would do something else for a
// new kind that asks for no more than these.
func TestNoOtherKindBreaksAnAttachedCluster(t *testing.T) {
	c := allClusters(t)
	for _, kind := range slices.Concat(c.commands.Kinds(), c.compose.Kinds(), c.pods.Kinds()) {
		if !slices.Contains([]string{"kill", "stop", "pause", "partition"}, kind) {
			t.Errorf("%s would be injected into somebody else's brokers: add chaos.OwnNodes to its needs", kind)
		}
	}
}
