// Package apps_test runs soak app on applications whose faults are known, each with a control.
// TestEachFault is part of CI. TestApplications takes hours, and is `make apps`. One of its rows:
//
//	go test -v -timeout 0 -run 'Applications/^workers$' . -runs 1 -work /tmp/apps -keep /tmp/runs
package apps_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	runs     = flag.Int("runs", 0, "how often TestApplications tests each application")
	keep     = flag.String("keep", "", "the folder for the runs (default: a temporary one)")
	kafka    = flag.String("kafka", "4.4.0", "the release of Apache Kafka")
	prebuilt = flag.String("soak", "", "the soak program (default: it is built)")
	reuse    = flag.String("work", "", "the folder for what the tests build and install (default: a temporary one)")
)

// work holds what the tests build and install.
var work string

func TestMain(m *testing.M) {
	flag.Parse()
	var err error
	if *reuse == "" {
		work, err = os.MkdirTemp("", "soak-apps-")
		defer os.RemoveAll(work)
	} else if work, err = filepath.Abs(*reuse); err == nil {
		err = os.MkdirAll(work, 0o755)
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Setenv("SOAK_VERBOSE", "1") // the tests read the whole verdict
	os.Setenv("PYTHONDONTWRITEBYTECODE", "1")
	os.Setenv("NODE_PATH", work+"/node/node_modules")
	defer func() { stopPostgres() }()
	m.Run()
}

const (
	copies = "--input orders --output invoices"
	once   = " --expect exactly-once"

	holds     = `(?m)^HOLDS`
	lost      = `(?ms)^VIOLATED  app-no-loss`
	repeated  = `(?ms)^VIOLATED  app-no-duplicates`
	reordered = `(?ms)^VIOLATED  app-order`
	hung      = `(?ms)^VIOLATED  app-progress`
	miscounts = `(?ms)^VIOLATED  app-counts`
	cause     = `.*^cause +`
)

// row is an application, and the verdict that it must get.
type row struct {
	name, flags string
	command     command
	want        string // a regular expression for the verdict
	remedy      string // one for a part of its remedy; "" accepts any, or none
}

// run tests the row's application, and returns the run folder. What Soak printed is beside it.
func (r row) run(t *testing.T) (folder string) {
	out := t.TempDir()
	if *keep != "" {
		err := os.MkdirAll(*keep, 0o755)
		if err == nil {
			out, err = os.MkdirTemp(*keep, r.name+"-")
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	output, err := os.Create(filepath.Join(out, "output.txt"))
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	cmd := exec.Command(soak(t), slices.Concat([]string{"app", "--out", out}, strings.Fields(r.flags), r.command(t))...)
	cmd.Stdout, cmd.Stderr = output, output
	began := time.Now()
	ended := cmd.Run()
	t.Logf("took %s: %s", time.Since(began).Round(time.Second), output.Name())
	said, err := os.ReadFile(output.Name())
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(r.want).Match(said) {
		t.Errorf("%v; want %s in:\n%s", ended, r.want, said)
	} else if r.remedy != "" && !regexp.MustCompile(r.remedy).MatchString(remedies(said)) {
		t.Errorf("want a remedy with %s in:\n%s", r.remedy, said)
	}
	return filepath.Join(out, "latest")
}

// remedies are those of a verdict, as one line.
func remedies(verdict []byte) string {
	found := regexp.MustCompile(`(?m)^remedy .*(\n  +.*)*`).FindAllString(string(verdict), -1)
	return strings.Join(strings.Fields(strings.Join(found, " ")), " ")
}

func TestApplications(t *testing.T) {
	if *runs == 0 {
		t.Skip("this is make apps")
	}
	for n := range *runs {
		for _, r := range slices.Concat(pairs, frameworks, lasting) {
			t.Run(fmt.Sprint(r.name, "/", n+1), func(t *testing.T) {
				t.Parallel()
				r.run(t)
			})
		}
	}
}
