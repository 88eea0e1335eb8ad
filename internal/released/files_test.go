package released

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/campaign/gate"
	"soak/chaos/scenario"
	"soak/drivers/commands"
	"soak/drivers/undo"
	"soak/internal/input/runspec"
	"soak/servers"
	"soak/servers/profiles"
)

func TestUndoFilesNameTheWayBack(t *testing.T) {
	const docker = "docker --host unix:///var/run/docker.sock" // the engine that the file names
	for _, c := range []struct {
		folder, command string
		broken          []int32
	}{
		{open(t, second, "attached").Path(), docker + " start shop-kafka-1 shop-kafka-2 shop-kafka-3", nil},
		{filepath.Join(second, "killed"), "docker start shop-kafka-3", []int32{3}},
	} {
		book, err := undo.Read(c.folder)
		if err != nil {
			t.Fatal(err)
		}
		l := book.List()
		stopping := l.Ending && !l.Stopping.IsZero()
		if len(l.Brokers) != 3 || !slices.Equal(l.Broken, c.broken) || stopping != (c.broken != nil) || !slices.Contains(l.Commands(), c.command) {
			t.Errorf("%+v: %q", l, l.Commands())
		}
	}
}

func TestTheProfileStartsItsServerWithTheUsersSettings(t *testing.T) {
	p, err := forImage(filepath.Join(second, "profile.yaml"), map[string]string{"home": "/opt/kafka"})
	if err != nil {
		t.Fatal(err)
	}
	laid, err := profiles.Lay(p, filepath.Join(second, "server.properties"), func(string) (string, bool) { return "", false })
	if err != nil {
		t.Fatal(err)
	}
	if err := laid.On(&p, 3); err != nil {
		t.Fatal(err)
	}
	command, err := p.FillAll(p.Command, servers.NodeView{ID: 1})
	if err != nil || !strings.Contains(strings.Join(command, " "), "-cp /opt/kafka/libs/* kafka.Kafka") {
		t.Errorf("its command is %q, %v", command, err)
	}
	if !p.MetadataLog || p.Failover != 10*time.Second || laid.MinISR() != 2 || laid.Taken["num.io.threads"] != "4" {
		t.Errorf("%+v\n%+v", p, laid)
	}
}

func TestTheNodesFileGivesEachBrokerItsCommands(t *testing.T) {
	file, err := commands.Read(filepath.Join(second, "nodes.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	got, err := file.For([]int32{3})
	want := []commands.Broker{{
		ID: 3, Kill: "docker kill shop-kafka-3", Stop: "docker stop shop-kafka-3", Start: "docker start shop-kafka-3",
		Pause: "docker pause shop-kafka-3", Resume: "docker unpause shop-kafka-3",
	}}
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Error(err, d)
	}
}

func TestTheGateFileNamesItsClusters(t *testing.T) {
	p, err := gate.Load(filepath.Join(second, "gate.yaml"), time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC))
	if err != nil || len(p.Entries) != 3 {
		t.Fatalf("%+v, %v", p, err)
	}
	if e := p.Entries[0]; filepath.Base(e.Profile) != "profile.yaml" || filepath.Base(e.Config) != "server.properties" || e.Minimums.Faults != 1 {
		t.Errorf("the profile's entry is %+v", e)
	}
	if e := p.Entries[1]; e.Cluster.Compose != "shop" || e.Cluster.Like != "orders" || e.Runs() != 3 {
		t.Errorf("the project's entry is %+v", e)
	}
	if e := p.Entries[2]; filepath.Base(e.Cluster.NodesFile) != "nodes.yaml" || e.Cluster.Rate != 50 || e.Shape.Duration != 10*time.Minute {
		t.Errorf("the commands' entry is %+v", e)
	}
}

func TestScenariosForProfilesKeepTheirFaults(t *testing.T) {
	for file, faults := range map[string]int{"scenario.yaml": 1, "schedule.yaml": 1, "takeover.yaml": 5} {
		s, err := scenario.Load(filepath.Join(second, file))
		if err != nil || len(s.Faults) != faults || s.Controllers != 1 || s.Situations != nil {
			t.Errorf("%s: %+v, %v", file, s, err)
		}
	}
}

func TestTheUndoFileOfKubernetesNamesItsPods(t *testing.T) {
	book, err := undo.Read(filepath.Join(third, "evicted"))
	if err != nil {
		t.Fatal(err)
	}
	l := book.List()
	if !slices.Equal(l.Broken, []int32{2}) || !l.Ending || l.Stopping.IsZero() || l.Grace != 30*time.Second {
		t.Errorf("%+v", l)
	}
	var want []string
	for _, pod := range []string{"shop-0", "shop-1", "shop-2"} {
		want = append(want, "KUBECONFIG=/srv/shop/kubeconfig kubectl --context=shop-test --namespace=staging exec "+pod+" -c kafka -- sh -c 'kill -s CONT -- -1'")
	}
	if d := cmp.Diff(want, l.Commands()); d != "" {
		t.Error(d)
	}
}

func TestTheGateFileAsksForGroupsTransactionsAndPods(t *testing.T) {
	now := time.Date(2026, 12, 26, 0, 0, 0, 0, time.UTC)
	p, err := gate.Load(filepath.Join(third, "gate.yaml"), now)
	if err != nil || len(p.Entries) != 3 {
		t.Fatalf("%+v, %v", p, err)
	}
	if e := p.Entries[0]; e.Shape.ClientProtocol != "3.9" || len(e.Thresholds) != 4 || e.Minimums.Rebalances != 5 || e.Minimums.GroupFailovers != 2 {
		t.Errorf("the groups' entry is %+v", e)
	}
	if e := p.Entries[1]; len(e.Thresholds) != 1 || e.Minimums.Aborts != 30 || e.Minimums.TxnFailovers != 2 {
		t.Errorf("the transactions' entry is %+v", e)
	}
	if r := p.Entries[2].Cluster; r.Kubernetes != "staging/shop" || r.KubeContext != "shop-test" || len(r.Unguarded) != 1 {
		t.Errorf("the pods' entry is %+v", r)
	}
	knows(t, p.Known, open(t, third, "unfenced"), now)
}

func TestCopiesOfBuiltInScenariosKeepTheirFaultsAndWorkloads(t *testing.T) {
	type counts struct{ faults, workloads int }
	for name, want := range map[string]counts{
		"compressed": {1, 2}, "full-index": {1, 2}, "groups": {5, 2}, "last-replica": {2, 2},
		"late-requests": {1, 2}, "late-writes": {1, 2}, "lost-commits": {5, 2}, "mixed": {2, 8},
		"overridden-moves": {1, 2}, "quick": {11, 7}, "reassign": {7, 4}, "transactions": {4, 2},
	} {
		s, err := scenario.Load(filepath.Join(third, "scenarios", name+".yaml"))
		if err != nil {
			t.Fatal(err)
		}
		if got := (counts{len(s.Faults), len(s.Workloads.Active())}); got != want {
			t.Errorf("%s has %+v, want %+v", name, got, want)
		}
	}
}

func TestCopiesOfBuiltInProfilesStartTheProgramThatIsSet(t *testing.T) {
	for name, field := range map[string]string{"kafka": "java", "redpanda": "binary", "chronik": "binary"} {
		p, err := forImage(filepath.Join(third, "profiles", name+".yaml"), map[string]string{field: "/opt/program"})
		if err != nil {
			t.Fatal(err)
		}
		command, err := p.FillAll(p.Command, servers.NodeView{ID: 1})
		if err != nil || p.Name != name || command[0] != "/opt/program" {
			t.Errorf("the command of %s is %q, %v", name, command, err)
		}
	}
}

func TestTheGateFileAsksForAProfileAndAnApplication(t *testing.T) {
	now := time.Date(2026, 12, 28, 0, 0, 0, 0, time.UTC)
	p, err := gate.Load(filepath.Join(fourth, "gate.yaml"), now)
	if err != nil || len(p.Entries) != 3 {
		t.Fatalf("%+v, %v", p, err)
	}
	if e := p.Entries[1]; filepath.Base(e.Profile) != "profile.yaml" {
		t.Errorf("the profile's entry is %+v", e)
	}
	want := runspec.App{Command: []string{"faulty"}, Inputs: []string{"orders"}, Outputs: []string{"invoices"}, Faults: []string{"hold"}, Expect: "exactly-once"}
	if d := cmp.Diff(want, p.Entries[2].App); d != "" {
		t.Error(d)
	}
	knows(t, p.Known, open(t, fourth, "undeleted"), now)
}

func TestTheProfileKeepsItsCompanion(t *testing.T) {
	p, err := forImage(filepath.Join(fourth, "profile.yaml"), nil)
	if err != nil || len(p.Companions) != 1 || !p.SharesFolder() {
		t.Fatalf("%+v, %v", p, err)
	}
	store := p.Companions[0]
	command, err := store.FillAll(store.Command, servers.NodeView{Data: "/data", Listen: map[string]string{"client": "127.0.0.1:8000"}})
	if err != nil || store.Name != "store" || len(store.Setup) != 1 || !strings.HasSuffix(strings.Join(command, " "), "/data --bind 127.0.0.1 8000") {
		t.Errorf("%+v has the command %q, %v", store, command, err)
	}
}

func forImage(path string, set map[string]string) (servers.Profile, error) {
	file, err := profiles.Read(path)
	if err != nil {
		return servers.Profile{}, err
	}
	return file.ForImage(set, "--set")
}
