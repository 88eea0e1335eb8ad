package kubernetes

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"soak/chaos"
)

var (
	// movingTag matches tags that publishers point at each new build: latest, 4, 3.9-debian-12.
	movingTag = regexp.MustCompile(`(?i)^$|(^|[-_.])(latest|stable|edge|nightly|snapshot)($|[-_.][a-z])|^(main|master|trunk|dev)$|^v?\d\d?(\.\d\d?)?(-(debian|ubuntu|ubi|alpine|jdk|jre|java)[a-z]*-?\d*)?$`)
	// Bitnami withdrew its tags from Docker Hub in 2025. A mirror may still have them.
	ofBitnami = regexp.MustCompile(`(^|/)bitnami/`)
	withdrawn = regexp.MustCompile(`^(([\w-]+\.)?docker\.io/)?bitnami/`)
)

// moving reports whether the container's image may be another one at the next pull.
func (c container) moving() bool {
	_, tag, _ := strings.Cut(c.Image[strings.LastIndex(c.Image, "/")+1:], ":")
	return c.Image != "" && !strings.Contains(c.Image, "@") && movingTag.MatchString(tag)
}

// pulledByRestart says why the broker's container might not start again from the same image.
func (b *Broker) pulledByRestart() error {
	switch c := b.spec; {
	case c.ImagePullPolicy != "Always":
	case c.moving():
		return fmt.Errorf("each start pulls %s anew (imagePullPolicy Always), which may be another release by now; name a full version or a digest", c.Image)
	case withdrawn.MatchString(c.Image):
		return fmt.Errorf("each start pulls %s anew (imagePullPolicy Always), and Bitnami has withdrawn its images; use a copy in a registry of yours", c.Image)
	}
	return nil
}

// pulledByEviction also minds that another node has no image yet, or another one of that name.
func (b *Broker) pulledByEviction() error {
	if b.spec.ImagePullPolicy != "Always" && b.spec.moving() {
		return fmt.Errorf("on another node, %s may be another release; name a full version or a digest", b.spec.Image)
	}
	return b.pulledByRestart()
}

// Risks say what the pod's return from a kind of fault depends on, as far as Soak cannot check it.
func (b *Broker) Risks(kind string) (lines []string) {
	owner, _ := b.Pod.controller()
	switch kind {
	case chaos.Kill:
		if b.spec.ImagePullPolicy == "Always" {
			lines = append(lines, "a killed broker returns only if its node can pull "+b.spec.Image+" again")
		} else {
			lines = append(lines, "a killed broker starts again from its node's copy of "+b.spec.Image)
		}
		if owner == strimziPodSet {
			lines = append(lines, "while a restart is delayed, Strimzi's operator reports errors, and replaces the pod without its checks if the cluster is changed")
		}
	case chaos.Stop:
		lines = append(lines, "an evicted pod returns only if its new node has or can pull "+b.spec.Image)
		for _, c := range slices.Concat(b.Pod.Spec.InitContainers, b.Pod.Spec.Containers) {
			switch {
			case c.ImagePullPolicy == "Never":
				lines = append(lines, c.Image+" is never pulled (imagePullPolicy Never): on a node without it, an evicted pod stays down")
			case ofBitnami.MatchString(c.Image):
				lines = append(lines, "Bitnami has withdrawn images such as "+c.Image+": on a node without it, an evicted pod may stay down, and soak heal cannot help")
			case c.moving():
				lines = append(lines, "an evicted pod may get another build of "+c.Image)
			}
		}
		if owner == strimziPodSet {
			lines = append(lines, "only a running Cluster Operator of Strimzi makes an evicted pod again: check that it runs")
		}
	}
	return lines
}

// otherImage is a broker that runs another image than at the start of the run.
type otherImage struct{ pod, was, is string }

func (e *otherImage) Error() string {
	return fmt.Sprintf("the broker in %s runs the image %s now, and ran %s at the start", e.pod, e.is, e.was)
}

// Unwrap ends all breaking, as after a fault that may have hit a stranger: the user has not agreed
// to break this server, and each further restart might change another broker.
func (*otherImage) Unwrap() error { return chaos.ErrElsewhere }

// imageChanged compares digests alone: nodes may know one image by the names of different mirrors.
func (b *Broker) imageChanged(now *Pod) error {
	digest := func(id string) string { return id[strings.LastIndex(id, ":")+1:] }
	was, is := b.Pod.status(b.container).ImageID, now.status(b.container).ImageID
	if was == "" || is == "" || digest(was) == digest(is) {
		return nil
	}
	return &otherImage{b.pod, was, is}
}
