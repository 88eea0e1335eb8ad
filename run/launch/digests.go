package launch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// Digests tell whether two setups test the same.
type Digests struct {
	Profile  string // its file
	Release  string // the server's build, as Checksum has it; with those of an upgrade and of companions
	Settings string // the user's, as the nodes get them
}

// Digests describes a placed setup with a profile.
func (s *Setup) Digests(ctx context.Context) (d Digests, err error) {
	d.Profile = digest(string(s.File.Text))
	if s.settings != nil {
		d.Settings = digest(fmt.Sprint(s.settings.Taken) + s.settings.ShapeText())
	}
	var builds []string
	for p, image := s.server, s.Image; p != nil && err == nil; p = p.Next {
		if p != s.server {
			image = p.Image
		}
		var build string
		build, err = s.buildOf(ctx, p, image)
		builds = append(builds, build)
	}
	for _, c := range s.server.Companions { // a proxy or a store may be what is tested
		build, _ := s.buildOf(ctx, new(s.server.For(&c)), c.Image) // the run says what is missing
		builds = append(builds, build)
	}
	d.Release = digest(fmt.Sprint(builds))
	return d, err
}

const digestBytes = 12

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:digestBytes])
}
