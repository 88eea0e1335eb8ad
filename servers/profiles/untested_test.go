package profiles

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
)

func TestThePartsThatARunLacksAreNamed(t *testing.T) {
	kafka := BuiltIn("kafka").Profile
	untested := func(text []byte) (string, *Laid) {
		file := filepath.Join(t.TempDir(), "settings")
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
		l, err := Lay(kafka, file, os.LookupEnv)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, d := range l.Differences {
			if d.Kind == history.SettingsLeftOut {
				names = append(names, d.Key)
			}
		}
		return strings.Join(names, ", "), l
	}
	const safe = "min.insync.replicas=2\n"
	for text, want := range map[string]string{
		safe + "listeners=A://:1\nlog.dirs=/data\nlistener.security.protocol.map=A:PLAINTEXT,SSL:SSL\nauthorizer.class.name=":                               "",
		safe + "listener.name.a.ssl.keystore.location=k\nsasl.enabled.mechanisms=PLAIN\nbroker.rack=a":                                                      "encryption, logins",
		safe + "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer":                                                              "authorizer",
		safe + "metric.reporters=com.example.Reporter":                                                                                                      "plugins",
		safe + "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector":                                                            "",
		safe + "zookeeper.connect=zk:2181":                                                                                                                  "ZooKeeper mode",
		safe + "zookeeper.connect=zk:2181\nprocess.roles=controller":                                                                                        "",
		"apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nspec: {zookeeper: {replicas: 3}, kafka: {rack: {topologyKey: z}, config: {min.insync.replicas: 2}}}": "ZooKeeper mode",
	} {
		got, l := untested([]byte(text))
		if again, _ := untested(l.Text()); got != want || again != want {
			t.Errorf("%s\nlacks %q, and %q when the run is repeated; want %q", text, got, again, want)
		}
	}
}
