// Command generate prints facts.tsv from the jars of the newest patch of each minor release of
// Kafka. It needs Maven and a JDK.
//
//	make kafka-facts
package main

import (
	"context"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/kafka/kafkarelease"
)

const program = "internal/kafka/kafkafacts/generate/Facts.java"

// span is a fact that consecutive releases share.
type span struct{ fact, first, last string }

func main() {
	var ended []span
	open := map[string]span{}
	for _, release := range kafkarelease.NewestPatches() {
		facts, err := factsOf(release)
		if err != nil {
			log.Fatalf("Kafka %s: %v", release, err)
		}
		minor, next := kafkarelease.Minor(release), map[string]span{}
		for _, fact := range facts {
			s, isOld := open[fact]
			if !isOld {
				s = span{fact: fact, first: minor}
			}
			s.last = minor
			next[fact] = s
			delete(open, fact)
		}
		ended, open = slices.AppendSeq(ended, maps.Values(open)), next
	}
	var lines []string
	for _, s := range slices.AppendSeq(ended, maps.Values(open)) {
		lines = append(lines, s.fact+"\t"+s.first+"\t"+s.last)
	}
	slices.Sort(lines)
	fmt.Println(strings.Join(lines, "\n"))
}

func factsOf(release string) ([]string, error) {
	ctx := context.Background()
	home, err := kafkarelease.Fetch(ctx, release, log.Printf)
	if err != nil {
		return nil, err
	}
	java := exec.CommandContext(ctx, "java", "-XX:TieredStopAtLevel=1", "-cp", filepath.Join(home, kafkarelease.Libs, "*"), program)
	java.Stderr = os.Stderr
	out, err := java.Output()
	return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n"), err
}
