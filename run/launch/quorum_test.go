package launch

import (
	"encoding/base64"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/input/runspec"
	"soak/servers"
	"soak/servers/profiles"
)

const (
	bootstrapLine = "controller.quorum.bootstrap.servers=a:9093,b:9093,c:9093\n"
	votersLine    = "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093\n"
	combinedLines = "node.id=1\nprocess.roles=broker,controller\n"
)

// configOf writes a properties file for each text, and returns the value of --config.
func configOf(t *testing.T, texts ...string) string {
	var names []string
	for i, text := range texts {
		name := string(rune('a'+i)) + ".properties"
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		names = append(names, name)
	}
	return strings.Join(names, ",")
}

func isDynamic(p *servers.Profile) bool {
	given := profiles.Given(*p, 0)
	return given["controller.quorum.voters"] == "" && given["controller.quorum.bootstrap.servers"] != ""
}

func TestTheQuorumIsOfTheKindThatTheFilesHave(t *testing.T) {
	fakeReleases(t)
	const broker, controller = "node.id=4\nprocess.roles=broker\n", "node.id=1\nprocess.roles=controller\n"
	for _, c := range []struct {
		files   []string
		dynamic bool
	}{
		{[]string{combinedLines + bootstrapLine}, true},
		{[]string{combinedLines + bootstrapLine + "controller.quorum.voters=\n"}, true},
		{[]string{broker + bootstrapLine}, true},
		{[]string{controller + bootstrapLine}, true},
		{[]string{broker + votersLine, controller + bootstrapLine}, true},
		{[]string{broker + bootstrapLine, controller + votersLine}, false},
		{[]string{combinedLines + bootstrapLine + votersLine}, false},
		{[]string{"min.insync.replicas=2\n"}, false},
	} {
		r := Request{Spec: runspec.Spec{Release: "3.9.2", To: map[string]string{"release": "4.4.0"}, Config: configOf(t, c.files...)}}
		for _, from := range []string{"the user's files", "the run's stored settings"} {
			s, err := placeOnProcesses(t, r, Named("upgrade"))
			if err != nil {
				t.Fatalf("%q: %v", c.files, err)
			}
			if isDynamic(s.server) != c.dynamic || isDynamic(s.server.Next) != c.dynamic {
				t.Errorf("%q, from %s: want dynamic %v in both releases", c.files, from, c.dynamic)
			}
			r.Config = configOf(t, string(s.settings.Text()))
		}
	}
}

func TestControllersAreFormattedWithTheSameVotersAndKeepTheirIds(t *testing.T) {
	fakeReleases(t)
	s, err := placeOnProcesses(t, Request{Spec: runspec.Spec{Release: "4.4.0", Config: configOf(t, "process.roles=broker\n"+bootstrapLine)}}, Named("controllers"))
	if err != nil {
		t.Fatal(err)
	}
	cluster := servers.Config{Nodes: 1, Controllers: 2, Server: s.server}
	var last []string
	for id := int32(1); id <= 3; id++ {
		view := cluster.View(id)
		for i, address := range []string{"h:1", "h:2", "h:3"} {
			cluster.Show(&view, int32(i+1), "", map[string]string{servers.PortController: address})
		}
		words, err := s.server.FillAll(s.server.Prepare[0], view)
		if err != nil {
			t.Fatal(err)
		}
		last = append(last, words[len(words)-1])
		// With another directory id, a controller whose disk was lost would be no voter any more.
		if keeps := slices.Contains(cluster.Spared(id, true), "log/meta.properties"); keeps != view.Controller {
			t.Errorf("n%d keeps its directory id: %v", id, keeps)
		}
	}
	ids := regexp.MustCompile(`^--initial-controllers=2@h:2:(\S{22}),3@h:3:(\S{22})$`).FindStringSubmatch(last[1])
	if last[0] != "--no-initial-controllers" || last[1] != last[2] || ids == nil {
		t.Fatalf("formatted with %q", last)
	}
	if _, err := base64.RawURLEncoding.Strict().DecodeString(ids[1]); err != nil || ids[1] == ids[2] {
		t.Errorf("directory ids %q: %v", ids[1:], err)
	}
}

func TestAReleaseWithoutDynamicQuorumsIsRefused(t *testing.T) {
	fakeReleases(t)
	config := configOf(t, combinedLines+bootstrapLine)
	for from, to := range map[string]string{"3.8.1": "4.4.0", "3.9.2": "3.8.1"} {
		_, err := placeOnProcesses(t, Request{Spec: runspec.Spec{Release: from, To: map[string]string{"release": to}, Config: config}}, Named("upgrade"))
		if err == nil || !strings.Contains(err.Error(), "has a dynamic quorum, and Kafka 3.8.1 does not start with it") {
			t.Errorf("from %s to %s: %v", from, to, err)
		}
	}
}

func TestAProfileWithOnlyAStaticQuorumSaysSo(t *testing.T) {
	fakeReleases(t)
	text, _ := profiles.Source("kafka")
	own := regexp.MustCompile(`(?m)^  dynamic_quorum:\n(    .*\n)+`).ReplaceAllString(text, "")
	if err := os.WriteFile("own.yaml", []byte(own), 0o600); err != nil {
		t.Fatal(err)
	}
	r := Request{Spec: runspec.Spec{Profile: "own.yaml", Set: map[string]string{"home": "own"}, Config: configOf(t, combinedLines+bootstrapLine)}}
	s, err := placeOnProcesses(t, r, Named("takeover"))
	if err != nil {
		t.Fatal(err)
	}
	leftOut := func(d history.SettingDifference) bool { return d.Key == "dynamic quorum" }
	if isDynamic(s.server) || !slices.ContainsFunc(s.called.Differences, leftOut) {
		t.Errorf("differences: %v", s.called.Differences)
	}
}
