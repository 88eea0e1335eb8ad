package profiles

import (
	"fmt"
	"io/fs"
	"path"

	"soak/internal/input/yamlfile"
	"soak/servers"
)

// disk reads what a node's data folder holds.
func disk(o *yamlfile.Object, p *servers.Profile) {
	p.Disk = &servers.Disk{}
	yamlfile.Values(o, "logs", &p.Disk.Logs, patternInData)
	yamlfile.Values(o, "votes", &p.Disk.Votes, insideData)
	o.Flag("synced", &p.Disk.Synced)
	if p.MetadataLog && len(p.Disk.Votes) == 0 {
		o.Fail("votes", "votes: [log/meta.properties, log/__cluster_metadata-0]", "votes is missing: a controller must not lose its metadata log")
	}
}

func patternInData(text string) (string, error) {
	if _, err := path.Match(text, ""); err != nil {
		return "", fmt.Errorf("%q is no pattern: %w", text, err)
	}
	return insideData(text)
}

func insideData(text string) (string, error) {
	if !fs.ValidPath(text) || text == "." {
		return "", fmt.Errorf("%q: want a path inside the node's data folder, such as log/meta.properties", text)
	}
	return text, nil
}
