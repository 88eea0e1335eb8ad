package launch

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"soak/history"
	"soak/internal/input/runspec"
	"soak/internal/input/yamlfile"
	"soak/servers/profiles"
)

// describeFiles prints all that Soak makes of some files.
func describeFiles(config string) string {
	r, err := InspectFiles(&profiles.Files{List: config}, "")
	if err != nil {
		wrong, _ := errors.AsType[*yamlfile.Error](err)
		return "error: " + err.Error() + "\n hint: " + cmp.Or(wrong, &yamlfile.Error{}).Hint
	}
	lines := append(r.Differences.Lines(), fmt.Sprint("nodes: ", len(r.Nodes)), "first gap: "+r.Rules.Missing()[0])
	for _, rule := range r.Rules {
		lines = append(lines, fmt.Sprintf("%s %s: %s", rule.Outcome, rule.Kind, rule.Reason))
	}
	for _, text := range r.Assumed {
		lines = append(lines, "assumed: "+text)
	}
	for _, n := range r.Nodes {
		lines = append(lines, "storage of "+n.Name+": "+n.Storage)
		for key, v := range n.Settings {
			lines = append(lines, key+"="+v.Value+" from "+v.From)
		}
	}
	l, _ := profiles.Lay(profiles.BuiltIn("kafka").Profile, config, os.LookupEnv) // it has just worked
	_, listeners, _ := strings.Cut(l.ShapeText(), `"listeners":"`)
	return " " + strings.Join(append(lines, "shape: "+listeners), "\n ")
}

func TestFilesAreReadTogether(t *testing.T) { checkReports(t, "testdata/files.txtar") }

func TestWhatTheBrokerWouldReadIsJudged(t *testing.T) { checkReports(t, "testdata/brokers.txtar") }

func TestSafeNeedsAllEvidence(t *testing.T) { checkReports(t, "testdata/evidence.txtar") }

func TestComposeLoadsItsProjects(t *testing.T) { checkReports(t, "testdata/compose.txtar") }

func TestSafeNeedsOneWholeCluster(t *testing.T) { checkReports(t, "testdata/whole.txtar") }

func TestFilesThatStartNoBrokerAreFound(t *testing.T) { checkReports(t, "testdata/starts.txtar") }

func TestComposeEnvFilesReplaceDotEnv(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("COMPOSE_ENV_FILES", "prod.env")
	for name, text := range map[string]string{
		".env": "LEAST=2", "prod.env": "LEAST=1",
		"compose.yaml": "services: {k: {image: apache/kafka, environment: {KAFKA_MIN_INSYNC_REPLICAS: $LEAST}}}",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := describeFiles("compose.yaml"); !strings.Contains(got, "unsafe min-isr-default") {
		t.Error(got)
	}
}

func checkReports(t *testing.T, name string) {
	t.Helper()
	archive, err := txtar.ParseFile(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for _, f := range archive.Files {
		configs, isTest := strings.CutPrefix(f.Name, "want ")
		if !isTest {
			if err := errors.Join(os.MkdirAll(filepath.Dir(f.Name), 0o700), os.WriteFile(f.Name, f.Data, 0o600)); err != nil {
				t.Fatal(err)
			}
			continue
		}
		for config := range strings.FieldsSeq(configs) {
			got := " " + describeFiles(config)
			if strings.Contains(got, "hunter2") {
				t.Errorf("%s: a secret is shown in:\n%s", config, got)
			}
			for line := range strings.Lines(string(f.Data)) {
				part, forbidden := strings.CutPrefix(strings.TrimSpace(line), "! ")
				if strings.Contains(got, " "+part) == forbidden {
					t.Errorf("%s: want %s in:\n%s", config, line, got)
				}
			}
		}
	}
}

// homeWith is a Kafka whose only jar has these classes.
func homeWith(t *testing.T, classes ...string) string {
	t.Helper()
	var jar strings.Builder
	w := zip.NewWriter(&jar)
	for _, class := range classes {
		if _, err := w.Create(strings.ReplaceAll(class, ".", "/") + ".class"); err != nil {
			t.Fatal(err)
		}
	}
	libs := filepath.Join(t.TempDir(), "libs")
	for _, err := range []error{w.Close(), os.Mkdir(libs, 0o700), os.WriteFile(filepath.Join(libs, "kafka.jar"), []byte(jar.String()), 0o600)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Dir(libs)
}

func TestAClassThatTheReleaseLacksIsUnsafeInAnySetting(t *testing.T) {
	home := homeWith(t, "kafka.Kafka", "kafka.metrics.KafkaCSVMetricsReporter")
	for line, want := range map[string]string{
		"kafka.metrics.reporters=kafka.metrics.KafkaCSVMetricsReporter":                          history.RuleSafe,
		"kafka.metrics.reporters=com.example.Own, kafka.metrics.Gone":                            history.RuleUnsafe,
		"authorizer.class.name=kafka.security.authorizer.AclAuthorizer":                          history.RuleUnsafe,
		"authorizer.class.name=com.example.Authorizer":                                           history.RuleSafe,
		"listener.name.a.plain.sasl.jaas.config=org.apache.kafka.common.GoneModule required;":    history.RuleUnsafe,
		"listener.name.a.plain.sasl.server.callback.handler.class=org.apache.kafka.gone.Handler": history.RuleUnsafe,
		"ssl.key.password=kafka.my.Secret":                                                       history.RuleSafe,
		"zookeeper.connect=z:1\nauthorizer.class.name=kafka.security.authorizer.AclAuthorizer":   history.RuleNotJudged,
	} {
		file := filepath.Join(t.TempDir(), "server.properties")
		if err := os.WriteFile(file, []byte(line), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := placeOnProcesses(t, Request{Spec: runspec.Spec{Profile: "kafka", Set: map[string]string{"home": home}, Config: file}}, Named("takeover"))
		if err != nil {
			t.Fatal(err)
		}
		rule := s.called.Rules[slices.IndexFunc(s.called.Rules, func(r history.RuleOutcome) bool { return r.Kind == unusableClass })]
		cannotHold := slices.ContainsFunc(s.called.Differences, func(d history.SettingDifference) bool { return d.Decisive })
		if rule.Outcome != want || cannotHold != (want == history.RuleUnsafe) {
			t.Errorf("%s: %+v, decisive %v; want %s", line, rule, cannotHold, want)
		}
	}
}
