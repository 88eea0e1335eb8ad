package launch

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"soak/internal/input/runspec"
)

func TestTheGateGoesByTheJarsOfAnImage(t *testing.T) {
	const settings = "min.insync.replicas=2\ndefault.replication.factor=3\ngroup.share.max.size=50\n"
	for _, c := range []struct{ image, jar, scenarios, leftOut string }{
		{"confluentinc/cp-kafka:latest", "kafka-clients-7.9.0-ccs.jar", "[last-replica]", "share-groups (it needs Kafka 4.2, and this is 3.9.0)"},
		{"own/kafka:5.1.0", "kafka-clients-3.9.0.redhat-00003.jar", "[last-replica]", "share-groups (it needs Kafka 4.2, and this is 3.9.0)"},
		{"own/kafka:3.0.0", "kafka-clients-4.3.1.jar", "[share-groups]", ""},
		// A pod's image shows only its tag.
		{"confluentinc/cp-kafka:7.9.0", "", "[last-replica]", "share-groups"},
		{"confluentinc/cp-server:8.2.1", "", "[share-groups]", ""},
		{"quay.io/strimzi/kafka:0.45.0-kafka-3.9.0", "", "[last-replica]", "share-groups"},
		{"bitnami/kafka:3.9.0-debian-12-r5", "", "[last-replica]", "share-groups"},
		{"localhost:5000/kafka:1.0.7", "", "[]", "last-replica (it is for Kafka before 4.1, and neither"},
	} {
		s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, "{}", settings)
		if err != nil {
			t.Fatal(err)
		}
		s.Driver, s.Image = "docker", c.image
		s.readImageReleases(t.Context(), s.plain, func(_ context.Context, _ string, _ []string, wanted func(string) bool) string {
			files := []string{"kafka-clients-3.0.0.jar.asc", "kafka-raft-3.0.0.jar", c.jar}
			return files[max(slices.IndexFunc(files, wanted), 0)]
		})
		names, err := s.CalledFor()
		if err != nil {
			t.Fatal(err)
		}
		leftOut := strings.Join(s.LeftOut(), ", ")
		if fmt.Sprint(names[1:len(names)-1]) != c.scenarios || !strings.Contains(leftOut, c.leftOut) || (leftOut == "") != (c.leftOut == "") {
			t.Errorf("%s: %v, and left out: %s", c.image, names, leftOut)
		}
	}
}
