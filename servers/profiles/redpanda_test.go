package profiles

import (
	"testing"

	"go.yaml.in/yaml/v4"

	"soak/servers"
)

// Redpanda refuses all writes below this much free disk, and its default is 5 GiB.
func TestRedpandaNeedsLittleFreeDisk(t *testing.T) {
	p, err := BuiltIn("redpanda").ForImage(nil, "--set")
	if err != nil {
		t.Fatal(err)
	}
	files, err := p.FillFiles(exampleView(servers.Config{Nodes: 3, Server: &p}, 1))
	if err != nil {
		t.Fatal(err)
	}
	var config struct {
		Redpanda struct {
			MinFree int64 `yaml:"storage_min_free_bytes"`
		}
	}
	if err := yaml.Unmarshal([]byte(files["redpanda.yaml"]), &config); err != nil || config.Redpanda.MinFree != 10<<20 {
		t.Errorf("%+v, %v", config, err)
	}
}
