package kafka_test

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"soakkafka/cluster"
)

// asDatabase is set where this program stands for a database beside the brokers.
const asDatabase = "SOAK_TEST_DATABASE"

const databasePort = "5432"

// database writes a line for each connection.
func database() {
	l, err := net.Listen("tcp", ":"+databasePort)
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			continue
		}
		fmt.Println("connected:", c.RemoteAddr())
		c.Close()
	}
}

// project is a cluster in containers that soak did not start, with a database beside it.
type project struct{ *cluster.Project }

// soak breaks the brokers of a Compose project that it did not start, and leaves the cluster and
// the project's other container as they were. It does so even if it is killed.
func TestSoakBreaksAProjectThatRuns(t *testing.T) {
	besideAnother(t)
	needDocker(t)
	p := startProject(t)
	r := &running{
		Cluster: p.Cluster, where: []string{"--attach", p.Name}, kinds: []string{"partition", "kill", "pause"},
		first:  map[string]string{"partition": "182", "kill": "2", "pause": "1"},
		around: func(t *testing.T) string { return lasting(p.inspected(t)) }, unhealed: p.unhealed,
	}
	db := docker(t, "inspect", p.Name+"-db")
	r.try(t)
	same(t, db, docker(t, "inspect", p.Name+"-db"))

	log := func() string { return docker(t, "logs", p.Name+"-db") }
	if said := log(); said != "" {
		t.Errorf("somebody connected to the database:\n%s", said)
	}
	c, err := net.Dial("tcp", strings.TrimSpace(docker(t, "port", p.Name+"-db", databasePort)))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if !within(time.Minute, func() bool { return log() != "" }) {
		t.Error("the database does not count connections")
	}
}

func startProject(t *testing.T) *project {
	t.Helper()
	started, err := cluster.StartProject(t.Context(), fmt.Sprintf("soak-test-%d", os.Getpid()), cluster.Options{Version: *version, Config: shortSession, Logf: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := started.Close(); err != nil {
			t.Error(err)
		}
	})
	self, err := os.Executable()
	if err == nil {
		err = started.RunBeside(t.Context(), "db", self, "--env", asDatabase+"=1", "--publish", "127.0.0.1::"+databasePort)
	}
	if err != nil {
		t.Fatal(err)
	}
	return &project{started}
}

// unhealed names the project's containers that do not run, and those of a run that are left. These
// hold the rules of a network partition.
func (p *project) unhealed(t *testing.T, run string) []string {
	t.Helper()
	return append(p.away(t), strings.Fields(docker(t, "ps", "--all", "--quiet", "--filter", "label=soak.run="+run))...)
}

func docker(t *testing.T, args ...string) string {
	t.Helper()
	out, err := cluster.Docker(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// away lists the project's containers that do not run, or are paused.
func (p *project) away(t *testing.T) []string {
	t.Helper()
	args := append([]string{"inspect", "--format", "{{.Name}} {{.State.Running}} {{.State.Paused}}"}, p.Containers()...)
	return slices.DeleteFunc(strings.Fields(strings.ReplaceAll(docker(t, args...), " ", ",")), func(c string) bool { return strings.HasSuffix(c, ",true,false") })
}

// inspected is what the engine says of the project's containers.
func (p *project) inspected(t *testing.T) string {
	t.Helper()
	return docker(t, append([]string{"inspect"}, p.Containers()...)...)
}

// lasting leaves out what is another with each start of a container.
func lasting(inspected string) string {
	var kept strings.Builder
	for line := range strings.Lines(inspected) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), ":")
		if !slices.Contains([]string{`"Pid"`, `"StartedAt"`, `"FinishedAt"`, `"RestartCount"`, `"SandboxID"`, `"SandboxKey"`, `"EndpointID"`}, name) {
			kept.WriteString(line)
		}
	}
	return kept.String()
}
