package cli

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"soak/run"
)

func TestBootstrapFlags(t *testing.T) {
	for _, tc := range []struct {
		args  string
		wrong string
	}{
		{"", ""},
		{"--bootstrap a:1,b:2 --command-config f --map 1=c:3", ""},
		{"--command-config f", "reading the connection's settings"},
		{"--map 1=c:3", "--map is for an attached cluster"},
		{"--bootstrap=", "--bootstrap names no address"}, // of a variable that is not set
	} {
		var b bootstrapFlags
		fs := pflag.NewFlagSet("inspect", pflag.ContinueOnError)
		b.add(fs, "inspect", "inspect")
		if err := fs.Parse(strings.Fields(tc.args)); err != nil {
			t.Fatal(err)
		}
		err := b.check(fs)
		if code, msg, _ := explain(cmp.Or(err, error(usage("", "")))); (err != nil) != (tc.wrong != "") || err != nil && (code != exitUsage || !strings.Contains(msg, tc.wrong)) {
			t.Errorf("%q: %v, want %q", tc.args, err, tc.wrong)
		}
	}
}

func TestAddressesAsKafkasToolsTakeThem(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"with": "\ufeffbootstrap.servers=SSL://f:1, g:2,\r\n", "without": "acks=all\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for args, want := range map[string]string{
		"--bootstrap SASL_SSL://a:1,PLAINTEXT://[::1]:2": "a:1 [::1]:2",
		"--bootstrap-server a:1":                         "a:1",
		"--command-config with":                          "f:1 g:2",
		"--command-config with --commands nodes.yaml":    "f:1 g:2",
		"--command-config with --bootstrap a:1":          "a:1",
		"--command-config with --attach project":         "",
	} {
		if f, err := runFlagsOf(args); err != nil || strings.Join(f.attach.Bootstrap, " ") != want {
			t.Errorf("%s: %+v, %v; want %q", args, f, err, want)
		}
	}
	for args, want := range map[string]string{
		"--command-config without": "has no bootstrap.servers",
		// An unset variable must not send the load to the file's cluster.
		"--command-config with --bootstrap=": "names no address",
	} {
		if _, err := runFlagsOf(args); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
}

// A run must end before the brokers delete its records: they would count as lost.
func TestTheLengthOfARunOnAnAttachedCluster(t *testing.T) {
	for args, wrong := range map[string]string{
		"--duration 23h":  "",
		"--duration 24h":  "--duration 24h0m0s: want more than nothing, and at most 23 h",
		"--duration -10m": "--duration -10m0s: want more than nothing",
	} {
		_, err := runFlagsOf("--bootstrap a:1 " + args)
		if (err != nil) != (wrong != "") || err != nil && !strings.Contains(err.Error(), wrong) {
			t.Errorf("%s: %v, want %q", args, err, wrong)
		}
	}
}

// A cluster that cannot be reached is the user's to set right: exit code 2, with a hint.
func TestUnreachableClusterIsAUsageError(t *testing.T) {
	b := bootstrapFlags{Target: run.Target{Bootstrap: []string{"kafka-1"}}}
	_, done, err := b.open(t.Context(), silent)
	done()
	if code, msg, hint := explain(err); code != exitUsage || !strings.Contains(msg, `"kafka-1" is not HOST:PORT`) || hint == "" {
		t.Errorf("exit code %d, %q, hint %q", code, msg, hint)
	}
}
