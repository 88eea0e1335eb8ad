package main

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"

	"soak/internal/testkit/longtest"
)

// secretForms are settings with a secret, by their names. It stands at %s.
var secretForms = map[string]string{
	"db_password":       "%s",
	"api_token":         "%s",
	"account_key":       "%s",
	"licence":           "%s",
	"pwd":               "%s",
	"dsn":               "app:%s@tcp(db.invalid:3306)/meta",
	"url":               "postgres://app:%s@db.invalid/meta",
	"jdbc":              "jdbc:mysql://db.invalid/meta?user=app&password=%s&ssl=true",
	"connection_string": "AccountName=a;AccountKey=%s",
	"headers":           "Authorization: Bearer %s",
	"options":           "-Xmx1g -Ddb.password=%s",
	"document":          `{"user":"app","client_secret":"%s"}`,
	"module":            `PlainLoginModule required user_app="%s";`,
}

var madeUpSecret = regexp.MustCompile(`Dummy\w*`)

// formsFor gives each form a secret that names the way in.
func formsFor(way, prefix string) map[string]string {
	forms := map[string]string{}
	for i, name := range slices.Sorted(maps.Keys(secretForms)) {
		forms[prefix+name] = fmt.Sprintf(secretForms[name], fmt.Sprintf("Dummy%s%dx", way, i))
	}
	return forms
}

// leakyServer logs all that it was given, and each secret alone. The test reads the file "given".
const leakyServer = `given=$(env; cat "$1"/*; echo "$2")
echo "$given" >> "$GIVEN"
echo "$given" | grep Dummy
echo "$given" | grep -o 'Dummy[A-Za-z0-9]*' | sed 's/^/WARN the store refused /'
test -z "$BROKEN" || exit 1
shift 2
exec soak broker "$@"
`

// leakyProfile takes each warning for a fatal error, so that verdicts quote the log.
const leakyProfile = `name: leaky
set: %s
env: %s
files: {server.properties: "", own.conf: %s}
config: {file: server.properties}
command: [sh, %s, "{{.Files}}", "{{.Set}}", --id, "{{.ID}}", --data, "{{.Data}}", --admin-listen, "",
  --listen, "{{.Listen.client}}", --advertise, "{{.Clients}}", --peer-listen, "{{.Listen.peer}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}",
  --election-interval, 500ms, --session-timeout, "{{.Session}}"]
log: [{is: started, match: '"started"'}, {is: fatal, match: 'store refused'}]
`

// leakTest gives every form to a server in every way. Soak works in out, and reads from in.
type leakTest struct {
	*testing.T
	in, out string
	env     []string
	set     []string // flags
	server  []string // all flags
}

func asJSON(v any) string {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(v) // strings cannot fail
	return strings.TrimSpace(text.String())
}

func asLines(values map[string]string, line func(name, value string) string) (text string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text += line(name, values[name]) + "\n"
	}
	return text
}

func newLeakTest(t *testing.T) *leakTest {
	in, err := os.MkdirTemp("", "soak-in-") // the test's name in a reference would mark a secret
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(in) })
	l := &leakTest{T: t, in: in, out: t.TempDir()}
	l.env = append(os.Environ(), "XDG_STATE_HOME="+l.out, "GIVEN="+l.path("given"))
	for name, value := range formsFor("Inherited", "inherited_") {
		l.env = append(l.env, strings.ToUpper(name)+"="+value)
	}
	variables, env := formsFor("Default", "default_"), formsFor("Env", "env_")
	variables["login"], env["STORE_PASSWORD"] = "DummyUsed0x", "{{.Set.login}}"
	variables["pin"], env["DISK_PASSWORD"] = "none", "{{.Set.pin}}" // only its use marks it, and it is a plain word
	l.set = []string{"--set", "pin=DummyPin"}
	gateSet := formsFor("Set", "")
	gateSet["pin"] = "DummyPin"
	for name, value := range formsFor("Set", "") {
		variables[name] = "none"
		var pair strings.Builder
		if pair.WriteString(name + "=" + value); strings.Contains(value, "=") {
			pair.Reset()
			_ = csv.NewWriter(&pair).WriteAll([][]string{{name + "=" + value}}) // a builder takes all
		}
		l.set = append(l.set, "--set", strings.TrimSpace(pair.String()))
	}
	property := func(name, value string) string { return name + "=" + value }
	settings := "store.region=eu-west-1\n" + asLines(formsFor("Config", "store."), property)
	for i, name := range slices.Sorted(maps.Keys(secretForms)) {
		settings += fmt.Sprintf("store.login%d=${file:%s:%s}\n", i, l.path("vault"), name)
	}
	settings += "store.login=${env:LOGIN_PASSWORD}\n"
	l.env = append(l.env, "LOGIN_PASSWORD=DummyVariable0x")
	profile, config := l.path("leaky.yaml"), l.path("server.properties")+","+l.path("kafka.env")+","+l.path("compose.yaml")
	for name, text := range map[string]string{
		"server.sh":         leakyServer,
		"vault":             asLines(formsFor("Reference", ""), property),
		"server.properties": settings,
		"client.properties": asLines(formsFor("Client", "store."), property),
		"login.properties":  "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=app\nsasl.password=DummyLogin0x\n",
		"nodes.yaml":        "kill: API_TOKEN=DummyKill0x soak cluster fault kill n{{.ID}}\nstart: ADMIN_PASSWORD=DummyStart0x soak cluster heal all || true\n",
		"kafka.env": asLines(formsFor("EnvFile", "KAFKA_A_"), func(name, value string) string {
			return strings.ToUpper(name) + "='" + value + "'"
		}),
		"compose.yaml": "services:\n  kafka:\n    image: apache/kafka\n    environment:\n" + asLines(formsFor("Compose", "KAFKA_B_"), func(name, value string) string {
			return "      " + strings.ToUpper(name) + ": " + asJSON(value)
		}),
		"leaky.yaml": fmt.Sprintf(leakyProfile, asJSON(variables), asJSON(env),
			asJSON(asLines(formsFor("File", "file."), property)), asJSON(l.path("server.sh"))),
		"short.yaml": "election_interval: 200ms\nsession_timeout: 2s\nduration: 1s\nintervals: 0\ntopics: [{name: orders}]\nworkloads: {produce: {rate: 50}}\n",
		"gate.yaml": asJSON(map[string]any{
			"drivers": []string{"process"}, "profile": profile, "config": config, "set": gateSet, "scenarios": []string{l.path("short.yaml")},
		}),
	} {
		if err := os.WriteFile(l.path(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	l.server = append([]string{"--profile", profile, "--driver", "process", "--config", config}, l.set...)
	return l
}

func (l *leakTest) path(name string) string { return filepath.Join(l.in, name) }

func (l *leakTest) refuseSecrets(where string, text []byte) {
	l.Helper()
	if at := madeUpSecret.FindIndex(text); at != nil {
		l.Errorf("%s has a secret: %q", where, text[max(0, at[0]-80):min(len(text), at[1]+20)])
	}
}

// soak runs a command that must print what matches want, and leave no secret anywhere.
func (l *leakTest) soak(want, words string, more ...string) string {
	l.Helper()
	cmd := exec.Command("soak", append(strings.Fields(words), more...)...)
	cmd.Dir, cmd.Env = l.out, l.env
	printed, err := cmd.CombinedOutput()
	if !regexp.MustCompile(want).Match(printed) {
		l.Errorf("soak %s: %v; nothing matches %s in:\n%s", words, err, want, printed)
	}
	l.refuseSecrets("the output of soak "+words, printed)
	err = filepath.WalkDir(l.out, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := unpacked(path)
		l.refuseSecrets(path, append([]byte(path), text...))
		return err
	})
	if err != nil {
		l.Error(err)
	}
	return string(printed)
}

func unpacked(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err == nil && strings.HasSuffix(path, ".zip") {
		return unzipped(data)
	}
	if err != nil || !strings.HasSuffix(path, ".zst") {
		return data, err
	}
	reader, err := zstd.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	return io.ReadAll(reader)
}

func unzipped(data []byte) (all []byte, err error) {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	for _, member := range archive.File {
		if member.Mode().IsRegular() {
			text, err := fs.ReadFile(archive, member.Name)
			if err != nil {
				return nil, err
			}
			all = append(all, text...)
		}
	}
	return all, nil
}

// wantIn checks a file below out, or an absolute path.
func (l *leakTest) wantIn(path string, parts ...string) {
	l.Helper()
	if !filepath.IsAbs(path) {
		path = filepath.Join(l.out, path)
	}
	text, err := os.ReadFile(path)
	for _, part := range parts {
		if !bytes.Contains(text, []byte(part)) {
			l.Fatalf("%s lacks %s (%v)", path, part, err)
		}
	}
}

// wantGiven checks that the nodes got the real values. Logins in --config itself are not taken.
func (l *leakTest) wantGiven() {
	l.Helper()
	for _, way := range []string{"Set", "Default", "Env", "File", "Reference", "Inherited"} {
		l.wantIn(l.path("given"), slices.Collect(maps.Values(formsFor(way, "")))...)
	}
	l.wantIn(l.path("given"), "store.login=DummyVariable0x", "store.region=eu-west-1", "store.dsn="+formsFor("Config", "")["dsn"])
}

func TestCommandsWithoutNodesShowNoSecret(t *testing.T) {
	l := newLeakTest(t)
	l.soak(`env_db_password='\*\*\*'`, "profiles", append(l.set, l.path("leaky.yaml"))...)
	l.soak(`"env_url":"postgres://app:\*\*\*@db.invalid/meta"`, "profiles --json", append(l.set, l.path("leaky.yaml"))...)
	l.soak(`does not take "db_password=\*\*\*"`, "run quick db_password=DummyWord0x")
	l.soak(`nothing to set`, "run --profile black-box --driver sim", l.set...)
	l.soak("folder: ", "run --profile black-box --driver sim --set soak=app:DummySim0x@tcp(db)/x", l.path("short.yaml"))
}

func TestErrorsQuoteNoSecret(t *testing.T) {
	const compose = "services:\n  kafka:\n    image: apache/kafka\n    environment:\n      "
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	address := listener.Addr().String()
	for _, c := range []struct{ command, file, want string }{
		{"inspect --config", compose + "KAFKA_SSL_KEY_PASSWORD: *Dummy0x", ":5:31: no anchor"},
		{"inspect --config", compose + "KAFKA_SSL_KEY_PASSWORD: |Dummy0x", ":5:31: did not find expected comment or line break"},
		{"inspect --config", compose + "A_PASSWORD=Dummy0x: a\n      A_PASSWORD=Dummy0x: a", "already defined"},
		{"inspect --command-config", "bootstrap.servers=app:Dummy0x@" + address, "is not HOST:PORT"},
		{"inspect --bootstrap " + address + " --command-config", "security.protocol=SSL password=Dummy0x", "security.protocol is"},
		{"profiles", "name: mine\ncommand: [x]\nenv: {DB_PASSWORD=Dummy0x}", "cannot be a name"},
		{"gate", "scenarios: [quick]\nset:\n  db_password: >Dummy0x", ":3:16: did not find expected comment or line break"},
		{"run --driver sim", "topics: [{name: a}]\nsettings: {store.dsn: 'app:Dummy0x@tcp(db)/x'}", "store.dsn has a secret"},
		{"run --driver sim --label https://ci:Dummy0x@git.invalid/x", "topics: [{name: a}]", "--label"},
	} {
		l := newLeakTest(t)
		if err := os.WriteFile(l.path("wrong.yaml"), []byte(c.file+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		l.soak("error: .*"+c.want, c.command, l.path("wrong.yaml"))
	}
}

func TestLongNoSecretIsStoredOrPrinted(t *testing.T) {
	longtest.Mark(t)
	const refused = `WARN the store refused \*\*\*`
	for name, use := range map[string]func(*leakTest){
		"run": func(l *leakTest) {
			l.soak(refused, "run --json", append(l.server, l.path("short.yaml"))...)
			l.wantIn("results/latest/logs/n1.log", "WARN the store refused ***\n", "=app:***@tcp(db.invalid:3306)/meta\n")
			l.wantIn("results/latest/run.json", `"store.region": "eu-west-1"`, "${env:LOGIN_PASSWORD}")
			l.soak(refused, "explain latest --markdown")
			l.soak("run.tar.zst", "export latest --to run.tar.zst")
			l.soak("is valid", "profiles results/latest/profile.yaml")
			l.soak(`hint: --set \w+=VALUE`, "reproduce latest")
			l.soak(`hint: --config FILE`, "reproduce latest", l.set...)
			l.soak("(?m)^REPRODUCED", "reproduce latest --times 1", append(l.set, "--config", l.server[slices.Index(l.server, "--config")+1])...)
		},
		"upgrade": func(l *leakTest) {
			l.soak("changes the secret pin", "run upgrade --duration 1s --to pin=DummyNext", l.server...)
		},
		"packed": func(l *leakTest) {
			l.soak(refused, "run -v --records packed", append(l.server, l.path("short.yaml"))...)
			l.wantIn("results/latest/logs/n1.log", "WARN the store refused ***\n")
		},
		"start": func(l *leakTest) {
			l.env = append(l.env, "BROKEN=1")
			l.soak(refused, "run", append(l.server, l.path("short.yaml"))...)
			l.soak(refused, "probe --logs probed", l.server...)
			l.wantIn("probed/logs/n1.log", "WARN the store refused ***\n")
			l.soak(refused, "app --input in --output out", append(l.server, "--", "true")...)
		},
		"cluster": func(l *leakTest) {
			defer l.soak("", "cluster down")
			up := l.soak("3 nodes ready", "cluster up -d", l.server...)
			address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(up)
			l.soak("n1", "cluster status")
			l.soak("folder: ", "run --duration 1s --bootstrap "+address, "--command-config", l.path("client.properties"))
			l.soak("error: the cluster cannot be reached", "run --bootstrap "+address, "--command-config", l.path("login.properties"))
		},
		"commands": func(l *leakTest) {
			defer l.soak("", "cluster down")
			address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(l.soak("3 nodes ready", "cluster up -d", l.server...))
			l.soak(`ADMIN_PASSWORD=\*\*\* soak`, "run --duration 5s --yes soak --bootstrap "+address, "--commands", l.path("nodes.yaml"))
			l.wantIn("results/latest/undo.json", "ADMIN_PASSWORD=*** soak")
			l.soak("run.tar.zst", "export latest --to run.tar.zst")
			l.soak("nothing was broken", "heal latest")
		},
		"hunt": func(l *leakTest) {
			own := filepath.Join(l.out, "results/hunt-leaky/baseline") // the user's folder
			if err := os.CopyFS(own, fstest.MapFS{"notes.txt": {Data: []byte("mine")}}); err != nil {
				l.Fatal(err)
			}
			l.soak("hunt-leaky", "hunt --time 10s --jobs 1 --baseline pin=DummyOlder0x", l.server...)
			l.wantIn(filepath.Join(own, "notes.txt"), "mine")
		},
		"gate": func(l *leakTest) {
			l.soak("FAILED +.* was violated", "gate", l.path("gate.yaml"))
			l.soak("gate.zip", "export gates/latest --to gate.zip")
		},
		"campaign": func(l *leakTest) {
			l.soak("seed was violated", "campaign --seeds 1 --repeat 0", append(l.server, l.path("short.yaml"))...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLeakTest(t)
			use(l)
			l.wantGiven()
		})
	}
}
