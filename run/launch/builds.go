package launch

import (
	"cmp"
	"context"

	"soak/internal/kafka/kafkarelease"
	"soak/servers"
)

// This file finds out which release of Kafka the nodes will run, before they start.

// readImageReleases looks at the jars in the images of a run. Vendors number their tags in their
// own ways, and a tag such as latest says nothing.
func (s *Setup) readImageReleases(ctx context.Context, p servers.Profile, find fileFinder) {
	if s.Driver != "docker" || s.remote || !isKafka(p) {
		return
	}
	images := []string{s.Image}
	if p.Next != nil {
		images = append(images, p.Next.Image)
	}
	s.imageReleases = map[string]string{}
	for _, image := range images {
		if image == kafkarelease.Image(kafkarelease.OfTag(image)) {
			continue // Apache's own tag is exact
		}
		jar := find(ctx, image, p.ClassPath(), func(name string) bool { return kafkarelease.OfJar(name) != "" })
		s.imageReleases[image] = kafkarelease.OfJar(jar)
	}
}

// fileFinder is docker.FindFile, or a test's stand-in.
type fileFinder = func(ctx context.Context, image string, folders []string, wanted func(name string) bool) string

// releaseOf is the release of Kafka that the nodes will run; "" if only their start shows it.
func (s *Setup) releaseOf(p servers.Profile, image string) string {
	if s.Driver == "docker" || s.remote {
		return cmp.Or(s.imageReleases[image], kafkarelease.OfTag(cmp.Or(s.Within.Image, image)))
	}
	return kafkarelease.VersionIn(p.ClassPath()...)
}
