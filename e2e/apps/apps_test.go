// Package apps_test runs soak app on applications whose faults are known, each with a control. It
// is `make apps`, and no part of CI, where examples/app runs.
package apps_test

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	runs  = flag.Int("runs", 1, "how often each application is tested")
	keep  = flag.String("keep", "", "the folder for the runs (default: a temporary one)")
	kafka = flag.String("kafka", "4.4.0", "the release of Apache Kafka")
)

// work holds what the tests build and install.
var work string

func TestMain(m *testing.M) {
	os.Setenv("SOAK_VERBOSE", "1") // the tests read the whole verdict
	var err error
	if work, err = os.MkdirTemp("", "soak-apps-"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	defer os.RemoveAll(work)
	m.Run()
}

var (
	preparing sync.Mutex
	prepared  = map[string]string{}
)

// prepare runs a command once for all tests, and returns what it printed.
func prepare(t *testing.T, command ...string) string {
	t.Helper()
	preparing.Lock()
	defer preparing.Unlock()
	key := strings.Join(command, " ")
	if _, done := prepared[key]; !done {
		cmd := exec.Command(command[0], command[1:]...)
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", key, err, out)
		}
		prepared[key] = strings.TrimSpace(string(out))
	}
	return prepared[key]
}

// command makes the words behind the flags that all rows share.
type command func(t *testing.T) []string

func python(requirement, script string, args ...string) command {
	return func(t *testing.T) []string {
		env := filepath.Join(work, regexp.MustCompile(`\W`).ReplaceAllString(requirement, "-"))
		prepare(t, "python3", "-m", "venv", env)
		prepare(t, env+"/bin/pip", "install", "-q", "--disable-pip-version-check", requirement)
		return append([]string{"--", env + "/bin/python", script}, args...)
	}
}

func confluent(script string, args ...string) command {
	return python("confluent-kafka", script, args...)
}

func jars(t *testing.T) string {
	prepare(t, "mvn", "-q", "-B", "-f", "testdata/pom.xml", "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+work+"/jars")
	return work + "/jars"
}

func streams(t *testing.T) []string {
	return []string{"--", "java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", jars(t) + "/*", "testdata/Copy.java", t.TempDir()}
}

func connect(t *testing.T) []string {
	dir := t.TempDir()
	return []string{"--read", "cat '" + dir + "/sink'", "--", "testdata/connect.sh", jars(t), dir}
}

func onKafka(c command) command {
	return func(t *testing.T) []string {
		home := prepare(t, "go", "run", "-C", "../kafka", "./jars", *kafka)
		return append([]string{"--profile", "kafka", "--set", "home=" + home, "--set", "classpath=" + home}, c(t)...)
	}
}

func service(args ...string) command {
	return func(t *testing.T) []string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		_, port, _ := net.SplitHostPort(l.Addr().String())
		return append([]string{"--write", "curl -fsS http://" + l.Addr().String() + "/{token}"}, confluent("testdata/service.py", append([]string{port}, args...)...)(t)...)
	}
}

const (
	copies = "--input orders --output invoices"
	once   = " --expect exactly-once"

	examples = "../../examples/app/python/"

	holds    = `(?m)^HOLDS`
	lost     = `(?ms)^VIOLATED  app-no-loss.*^cause +`
	repeated = `(?ms)^VIOLATED  app-no-duplicates.*^cause +`
	ahead    = lost + "it committed the offset before"
)

// A fixed release is tested under the fault that finds the bug. FastStream 0.6.3 has another one,
// which the fault ahead may find.
var rows = []struct {
	name, flags string
	command     command
	want        string
}{
	{"confluent", copies, confluent(examples + "faulty.py"), ahead},
	{"confluent-fixed", copies, confluent(examples + "fixed.py"), holds},
	{"confluent-on-kafka", copies, onKafka(confluent(examples + "faulty.py")), ahead},
	{"confluent-fixed-on-kafka", copies, onKafka(confluent(examples + "fixed.py")), holds},
	{"faststream-0.6.2", copies, python("faststream[confluent]==0.6.2", "testdata/stream.py"), ahead},
	{"faststream-0.6.3", copies + " --faults hold", python("faststream[confluent]==0.6.3", "testdata/stream.py"), holds},
	{"kafka-python-2.2.8", copies, python("kafka-python==2.2.8", "testdata/kafka_python.py"), lost + "it resumed beyond its committed offset"},
	{"kafka-python-2.2.9", copies + " --faults slow-offsets", python("kafka-python==2.2.9", "testdata/kafka_python.py"), holds},
	{"connect-exactly-once", "--input orders" + once, connect, repeated + "it wrote the record to the sink"},
	{"connect", "--input orders", connect, holds},
	{"offsets-outside", copies + once, confluent("testdata/transactions.py", "outside"), repeated + "its transaction committed the record but not the offset"},
	{"offsets-inside", copies + once, confluent("testdata/transactions.py"), holds},
	{"streams", copies + once, streams, holds},
	{"service", "--output events", service(), lost + "it accepted the record before"},
	{"service-fixed", "--output events", service("flush"), holds},
	{"filter", copies, confluent("testdata/odd.py", "filter"), `(?m)^INCONCLUSIVE.*A filter looks like loss`},
	{"slow", copies, confluent("testdata/odd.py", "slow"), `(?ms)^HOLDS.*it is slow`},
	{"hangs", copies + " --patience 20s", confluent("testdata/odd.py", "hangs"), `(?m)^INCONCLUSIVE.*stalled`},
}

func TestApplications(t *testing.T) {
	soak := filepath.Join(work, "soak")
	prepare(t, "go", "build", "-C", "../..", "-o", soak, "./cmd/soak")
	for _, row := range rows {
		for n := range *runs {
			t.Run(fmt.Sprint(row.name, "/", n+1), func(t *testing.T) {
				t.Parallel()
				out := *keep
				if out == "" {
					out = t.TempDir()
				}
				args := append(append([]string{"app", "--out", out}, strings.Fields(row.flags)...), row.command(t)...)
				began := time.Now()
				said, err := exec.Command(soak, args...).CombinedOutput()
				if t.Logf("took %s", time.Since(began).Round(time.Second)); !regexp.MustCompile(row.want).Match(said) {
					t.Errorf("%v; want %s in:\n%s", err, row.want, said)
				}
			})
		}
	}
}
