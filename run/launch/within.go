package launch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"soak/internal/input/yamlfile"
	"soak/internal/text/hinted"
	"soak/servers"
	"soak/servers/profiles"
)

// This file places runs inside their server's image.

// PlaceRemote is Place for a run that a pod will make, so the server's files need not be here. It
// completes Within, and returns the user's settings as a file for the pod: nil if there are none.
func (s *Setup) PlaceRemote(ctx context.Context) (settings []byte, err error) {
	if s.remote = true; s.settings == nil {
		return nil, s.Place(ctx)
	}
	settings = s.settings.Text() // before Place scales them: each pod does that for its own nodes
	s.Within.NotTaken = map[string][]string{}
	for _, left := range s.settings.Left {
		s.Within.NotTaken[left.Why] = slices.Clone(left.Keys)
	}
	if err := s.Place(ctx); err != nil {
		return nil, err
	}
	s.Within.Unsafe, s.Within.Rules, s.Within.Assumed = s.called.Unsafe, s.called.Rules, s.called.Assumed
	return settings, nil
}

// recallSettings adds what PlaceRemote has seen in the user's own files.
func (s *Setup) recallSettings() {
	w, l := s.Within, s.settings
	for _, why := range slices.Sorted(maps.Keys(w.NotTaken)) {
		l.Left = append(l.Left, profiles.Left{Why: why, Keys: w.NotTaken[why]})
	}
}

// placeWithin fills the profile for processes, with the values that hold in an image.
func (s *Setup) placeWithin() (servers.Profile, error) {
	s.Driver, s.Why = "process", "in a pod of "+s.Within.Image
	p, err := s.File.ForImage(s.Set, "--set")
	if err != nil || s.remote {
		return p, err
	}
	set := map[string]string{}
	maps.Copy(set, p.ImageSet)
	maps.Copy(set, s.Set)
	p, err = s.File.ForProcesses(set, "--set")
	if refusal, is := errors.AsType[*yamlfile.Error](err); is {
		return p, &hinted.Problem{Msg: fmt.Sprintf("in the image %s, %s", s.Within.Image, refusal.Msg), Hint: refusal.Hint}
	}
	return p, err
}
