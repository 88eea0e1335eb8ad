package profiles

import (
	"os"
	"strings"
	"testing"

	"soak/internal/input/yamlfile"
	"soak/internal/testkit/doctable"
	"soak/servers"
)

// The code gives the keys, and the page their meanings.
func TestManualListsTheKeys(t *testing.T) {
	const page = "docs/profile-reference.md"
	var list func(prefix string, fields []yamlfile.Field) []string
	list = func(prefix string, fields []yamlfile.Field) (names []string) {
		for _, f := range fields {
			name := prefix + f.Name
			// These two repeat the keys of a companion and of log.
			if len(f.Fields) == 0 || name == servers.GatewayName || name == "older.log" {
				names = append(names, name)
			} else {
				names = append(names, list(name+".", f.Fields)...)
			}
		}
		return names
	}
	blocks := map[string][]string{}
	for _, name := range list("", yamlfile.Describe(profileKeys(&servers.Profile{}))) {
		block := "keys"
		if first, _, _ := strings.Cut(name, "."); first == "config" || first == "companions" {
			block = "keys of " + first
		}
		blocks[block] = append(blocks[block], name)
	}
	for block, names := range blocks {
		notes, table := doctable.ReadNotes(t, page, block), doctable.New("key", "meaning")
		for _, name := range names {
			meaning := notes[doctable.Code(name)]["meaning"]
			if meaning == "" {
				t.Errorf("%s: after make docs, write the meaning of %s into its row", page, name)
			}
			table.Row(doctable.Code(name), meaning)
		}
		doctable.Check(t, page, block, table.String())
	}
}

// The guide has its reader append lines to the profile. It must be valid after each step.
func TestTheGuidesProfileIsValidAtEachStep(t *testing.T) {
	page, err := os.ReadFile("../../docs/profiles.md")
	if err != nil {
		t.Fatal(err)
	}
	var text string
	var p servers.Profile
	for _, block := range strings.Split(string(page), "```yaml\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		if !strings.HasPrefix(block, "name: mine\n") && !strings.HasPrefix(block, "# append to mine.yaml\n") {
			continue
		}
		text += block
		if p, err = read("mine.yaml", []byte(text)); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
	}
	if p.Failover == 0 || p.Replication == 0 {
		t.Errorf("the guide ends without a bound for failover, or without replication:\n%s", text)
	}
}
