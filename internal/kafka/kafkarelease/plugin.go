package kafkarelease

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// TierClass is the plugin for tiered storage that Kafka's own tests use. No release has it.
const TierClass = "org.apache.kafka.server.log.remote.storage.LocalTieredStorage"

// tierPom takes the classifier. It has Kafka's clients too: they mark a complete cache entry.
const tierPom = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>soak</groupId><artifactId>kafka-tier</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-storage</artifactId><version>${kafka.version}</version>
      <classifier>%s</classifier>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>
</project>
`

// FetchTierPlugin returns the jar with a release's TierClass. Only the first call needs Maven.
func FetchTierPlugin(ctx context.Context, version string, logf func(string, ...any)) (jar string, err error) {
	classifier := "test-fixtures"
	if Before(version, 4, 4) {
		classifier = "test"
	}
	home, err := FetchPom(ctx, fmt.Appendf(nil, tierPom, classifier), version, logf)
	if err != nil {
		return "", err
	}
	return filepath.Join(home, Libs, "kafka-storage-"+version+"-"+classifier+".jar"), nil
}

// VersionIn is the release whose jars lie in one of the folders; "" if their names do not show it.
func VersionIn(dirs ...string) string {
	for _, dir := range dirs {
		entries, _ := os.ReadDir(dir) // an unreadable folder has none to use
		for _, e := range entries {
			if version := OfJar(e.Name()); version != "" {
				return version
			}
		}
	}
	return ""
}
