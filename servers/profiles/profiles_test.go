package profiles

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/input/yamlfile"
	"soak/servers"
)

func TestKafka(t *testing.T) {
	home := t.TempDir()
	if _, err := BuiltIn("kafka").ForProcesses(map[string]string{"home": home}, "--set"); err == nil || !strings.Contains(err.Error(), "libs, which is not there") {
		t.Error(err)
	}
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o700); err != nil {
		t.Fatal(err)
	}
	p, err := BuiltIn("kafka").ForProcesses(map[string]string{"home": home, "heap": "256m"}, "--set")
	if err != nil {
		t.Fatal(err)
	}
	peers := map[string]string{"client": "127.0.0.1:1", "peer": "127.0.0.1:2", "controller": "127.0.0.1:3"}
	view := servers.NodeView{ID: 1, Broker: true, Controller: true, Files: "/f", Data: "/d", Clients: "127.0.0.1:9", Listen: peers, Nodes: []servers.PeerView{{ID: 1, Controller: true, Peer: peers}, {ID: 2, Controller: true, Peer: peers}}, Session: 3e9}
	words, err := p.FillAll(p.Command, view)
	if got := strings.Join(words, " "); err != nil || !strings.Contains(got, "-Xmx256m") || !strings.Contains(got, "-cp "+home+"/libs/* kafka.Kafka /f/server.properties") {
		t.Errorf("%s, %v", got, err)
	}
	file, err := p.Fill(p.Files["server.properties"], view)
	for _, want := range []string{"controller.quorum.voters=1@127.0.0.1:3,2@127.0.0.1:3\n", "advertised.listeners=CLIENT://127.0.0.1:9,BROKER://127.0.0.1:2\n", "session.timeout.ms=3000\n"} {
		if err != nil || !strings.Contains(file, want) {
			t.Errorf("%s, %v lacks %s", file, err, want)
		}
	}
}

func TestWhatIsWrongWithAProfile(t *testing.T) {
	mine := filepath.Join(t.TempDir(), "mine.yaml")
	for text, want := range map[string]string{
		"name: x\ncomand: [a]":                                                                  "unknown field \"comand\"",
		"name: x\ncommand: [a]\nlevels: {error: '['}":                                           "error: error parsing regexp",
		"name: x\ncommand: [a]\nlevels: {warning: 'W|'}":                                        "matches an empty line",
		"name: x\ncommand: [a]":                                                                 "no pattern says when a node has started",
		"name: x\ncommand: [a]\nlog: [{is: started, match: '('}]":                               "missing closing",
		"name: x\ncommand: [a]\nports: {client: no}\nlog: [{is: started, match: 'up'}]":         "is no port",
		"name: x\ncommand: [a]\nlog: [{is: started, match: 'up'}, {is: check, match: 'looks'}]": "checks are judged by who leads",
		"name: x\ncommand: [a]\nclient: 3.50\nlog: [{is: started, match: 'up'}]":                "is no release of Kafka",
		"name: x\nset: {dir: ''}\ncommand: [a]\nlog: [{is: started, match: 'up'}]":              "needs a value for dir",
	} {
		if err := os.WriteFile(mine, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := Read(mine)
		if err == nil {
			_, err = file.ForProcesses(nil, "--set")
		}
		wrong := (*yamlfile.Error)(nil)
		if !errors.As(err, &wrong) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	if _, err := Read("kafak"); err == nil || !strings.Contains(err.Error(), "no profile and no file") {
		t.Error(err)
	}
	if _, err := BuiltIn("kafka").ForProcesses(map[string]string{"hoem": "x"}, "--set"); err == nil || !strings.Contains(err.Error(), "nothing to set") {
		t.Error(err)
	}
}

// Each built-in profile can be read, and so can that of the manual. Their texts name nothing that a node does not have.
func TestProfilesCanBeFilled(t *testing.T) {
	manual, err := os.ReadFile("../../docs/profiles.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(manual), "```yaml\nname: mine\n")
	example, _, _ = strings.Cut(example, "```")
	mine := filepath.Join(t.TempDir(), "mine.yaml")
	if err := os.WriteFile(mine, []byte("name: mine\n"+example), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range append(Names(), mine) {
		file, err := Read(name)
		if err != nil {
			t.Fatal(err)
		}
		p := file.Profile
		ports := map[string]string{}
		for port := range p.Ports {
			ports[port] = "127.0.0.1:1"
		}
		node := servers.NodeView{ID: 1, Broker: true, Controller: true, Clients: "127.0.0.1:2", Listen: ports, Nodes: []servers.PeerView{{ID: 1, Controller: true, Clients: "127.0.0.1:2", Peer: ports}}}
		texts := p.Command
		for _, words := range p.Prepare {
			texts = append(texts, words...)
		}
		for _, text := range p.Files {
			texts = append(texts, text)
		}
		if _, err := p.FillAll(texts, node); err != nil {
			t.Error(err)
		}
	}
}

func TestEndlessProfilesAreRefused(t *testing.T) {
	if _, err := Read("/dev/zero"); err == nil || !strings.Contains(err.Error(), "more than 1048576 bytes") {
		t.Error(err)
	}
	large := `"{{range 3000}}` + strings.Repeat("x", 1000) + `{{end}}", `
	for _, words := range []string{`"{{range 2000000000}}x{{end}}", `, strings.Repeat(large, 30)} {
		_, err := read("p.yaml", []byte("name: p\nlog: [{is: started, match: up}]\ncommand: ["+words+"x]"))
		if err == nil || !strings.Contains(err.Error(), "p.yaml:3:") || !strings.Contains(err.Error(), "passes a limit") {
			t.Error(err)
		}
	}
}
