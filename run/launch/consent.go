package launch

import (
	"context"
	"path/filepath"
	"strings"

	"soak/internal/input/consent"
	"soak/servers/profiles"
)

// allowProfiles requires consent for profiles that may be somebody else's. Place calls it first,
// and only Place makes a profile the server of a run.
func (s *Setup) allowProfiles(ctx context.Context) error {
	if isProfileFile(s.Profile) {
		if err := consent.ForText(ctx, "profile", s.Profile, s.File.Source); err != nil {
			return err
		}
	}
	search := s.Scenario.Search
	if !isProfileFile(search.Against) || search.Against == s.Profile {
		return nil
	}
	isFinding := search.Finding != "" || strings.HasPrefix(filepath.Base(search.NamedIn), "finding")
	return consent.ForSecondServer(ctx, search.Against, search.NamedIn, isFinding)
}

// isProfileFile also holds for a release's number, which then is a file that does not exist.
func isProfileFile(name string) bool {
	_, builtIn := profiles.Source(name)
	return name != "" && !builtIn
}
