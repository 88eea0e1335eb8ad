package kafkafacts

import (
	"context"
	_ "embed"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/internal/kafka/kafkarelease"
	"soak/internal/node/machine"
)

// validator reads files of properties from its standard input, with a zero byte after each. It
// prints "refused", the file's index, the key and the reason of each refusal, and then "validated".
//
//go:embed Validate.java
var validator []byte

// validateWithin is ample for a busy machine. It takes seconds.
const validateWithin = 2 * time.Minute

// Refusal is a reason for which Kafka does not start with a file.
type Refusal struct {
	File int    // its index
	Key  string // "" if the reason is not one value
	Why  string // in Kafka's words
}

// Refusals has a release's own code validate files of settings, as a node does at its start. line
// writes a setting as a line of properties. The files must have no config provider, which Kafka
// would call. It needs a JDK, and Maven unless the release's jars are cached.
func Refusals(
	ctx context.Context, version string, files []map[string]string, line func(key, value string) string, logf func(string, ...any),
) ([]Refusal, error) {
	home, err := kafkarelease.Fetch(ctx, version, logf)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "soak-validate-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "Validate.java")
	if err := os.WriteFile(program, validator, 0o600); err != nil {
		return nil, err
	}
	var input strings.Builder
	for _, file := range files {
		for _, key := range slices.Sorted(maps.Keys(file)) {
			input.WriteString(line(key, file[key]))
		}
		input.WriteString("\n\x00")
	}
	ctx, cancel := context.WithTimeout(ctx, machine.Stretch(validateWithin))
	defer cancel()
	jars := filepath.Join(home, kafkarelease.Libs, "*")
	java := exec.CommandContext(ctx, "java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=OFF", "-cp", jars, program)
	java.Stdin, java.WaitDelay = strings.NewReader(input.String()), time.Second
	output, err := java.CombinedOutput()
	refusals, isComplete := parseRefusals(string(output), len(files))
	if err != nil && ctx.Err() != nil { // Java was killed, so its own error says nothing
		return nil, fmt.Errorf("validating the settings: %w", ctx.Err())
	}
	if err != nil || !isComplete {
		return nil, fmt.Errorf("java did not validate them (%v): %.300s", err, strings.Join(strings.Fields(string(output)), " "))
	}
	return refusals, nil
}

// parseRefusals skips the lines that Java or its logger has printed.
func parseRefusals(output string, files int) (refusals []Refusal, isComplete bool) {
	for line := range strings.Lines(output) {
		fields := strings.SplitN(strings.TrimRight(line, "\r\n"), "\t", 4)
		isComplete = isComplete || fields[0] == "validated"
		if len(fields) < 4 || fields[0] != "refused" {
			continue
		}
		if file, err := strconv.Atoi(fields[1]); err == nil && file >= 0 && file < files {
			refusals = append(refusals, Refusal{File: file, Key: fields[2], Why: strings.TrimPrefix(fields[3], "requirement failed: ")})
		}
	}
	return refusals, isComplete
}
