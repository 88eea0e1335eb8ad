// Package kafkajars lets the test modules under e2e share the code and the cache of --release.
// They cannot import Soak's internal packages.
package kafkajars

import (
	"context"
	"fmt"
	"path/filepath"

	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/hinted"
)

// Fetch returns the folder with the jars that a pom names for a release. A nil pom is the server's.
func Fetch(ctx context.Context, pom []byte, version string, logf func(string, ...any)) (dir string, err error) {
	if pom == nil {
		dir, err = kafkarelease.Fetch(ctx, version, logf)
	} else {
		dir, err = kafkarelease.FetchPom(ctx, pom, version, logf)
	}
	if hint := hinted.Hint(err); hint != "" {
		err = fmt.Errorf("%w; %s", err, hint)
	}
	if err != nil {
		return "", err
	}
	return filepath.Join(dir, kafkarelease.Libs), nil
}
