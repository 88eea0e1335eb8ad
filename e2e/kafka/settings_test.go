package kafka_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soakkafka/cluster"
)

// briefly is long enough to show that nodes start and keep records. Without a fault it cannot hold.
const briefly = `
name: brief
election_interval: 1s
intervals: 6
steady: 1
topics: [{name: orders}]
workloads: {produce: {rate: 100, producers: 1}}
`

func imageLike(t *testing.T, l cluster.Layout) string {
	t.Helper()
	needDocker(t)
	image, err := l.Image(t.Context(), *version, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	return image
}

// The layouts are those of the vendors' Dockerfiles. Each run also has settings in its vendor's
// form, with a misspelt key.
func TestImagesAndSettingsOfOtherVendors(t *testing.T) {
	besideAnother(t)
	for layout, settings := range map[cluster.Layout]string{
		{Name: "confluent", Jars: "/usr/share/java/kafka", User: "appuser", Data: true}: "KAFKA_MIN_INSYNC_REPLICAS=2\nKAFKA_DEFAULT_REPLICATION_FACTOR=3\nKAFKA_NUM_IO_THREADS=3\nKAFKA_UNCLEAN_LEADER_ELECTIONS_ENABLE=true\n",
		{Name: "bitnami", Jars: "/opt/bitnami/kafka/libs", User: "1001"}:                "KAFKA_CFG_MIN_INSYNC_REPLICAS=2\nKAFKA_CFG_DEFAULT_REPLICATION_FACTOR=3\nKAFKA_CFG_NUM_IO_THREADS=3\nKAFKA_CFG_UNCLEAN_LEADER_ELECTIONS_ENABLE=true\n",
		{Name: "strimzi", Jars: "/opt/kafka/libs", User: "1001"}:                        "kind: Kafka\nspec: {kafka: {config: {min.insync.replicas: 2, default.replication.factor: 3, num.io.threads: 3, unclean.leader.elections.enable: true}}}\n",
	} {
		t.Run(layout.Name, func(t *testing.T) {
			if layout.Name != "confluent" {
				variantOf(t, "the case confluent")
			}
			dir := folder(t)
			if err := os.WriteFile(filepath.Join(dir, "settings"), []byte(settings), 0o644); err != nil {
				t.Fatal(err)
			}
			run := fresh(t, dir, briefly, "--image", imageLike(t, layout), "--config", "settings")
			if code := run.end(t); code != 1 {
				t.Fatalf("exit code %d", code)
			}
			if _, of := run.verdict(t); of["acked-records"] != "holds" {
				t.Errorf("the node kept no records: %v", of)
			}
			for where, text := range map[string]string{
				"the start": run.err.String(), "the end": run.out.String(),
				"the verdict": run.read("verdict.json"), "the summary": run.read("summary.md"), "the report": run.read("report.html"),
			} {
				if !strings.Contains(text, "write unclean.leader.election.enable") {
					t.Errorf("%s does not name the misspelt key", where)
				}
			}
			if _, effective, _ := strings.Cut(run.read("run.json"), `"effective"`); !strings.Contains(effective, `"num.io.threads": "3"`) {
				t.Error("run.json lacks the broker's own value")
			}
		})
	}
}

func TestImagesThatCannotStart(t *testing.T) {
	besideAnother(t)
	for want, flags := range map[string][]string{
		"apache/kafka-native has none": {"--image", imageLike(t, cluster.Layout{Name: "native", User: "appuser", NoJava: true})},
		"hint: --set classpath=FOLDER": {"--image", imageOf(t, *version), "--set", "classpath=/elsewhere"},
	} {
		run := fresh(t, folder(t), briefly, flags...)
		if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), want) {
			t.Errorf("exit code %d, want 2 and %q", code, want)
		}
	}
}
