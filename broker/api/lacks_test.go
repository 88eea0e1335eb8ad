package api

import (
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTheManualSaysWhichRequestsOfKafkasToolsAreMissing(t *testing.T) {
	text, err := os.ReadFile("../../docs/broker.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "## What it lacks")
	section, _, _ = strings.Cut(section, "\n## ")
	for name, key := range map[string]kmsg.Key{
		"AlterPartitionReassignments": kmsg.AlterPartitionAssignments, "ListPartitionReassignments": kmsg.ListPartitionReassignments,
		"DescribeLogDirs": kmsg.DescribeLogDirs, "DescribeQuorum": kmsg.DescribeQuorum, "UpdateFeatures": kmsg.UpdateFeatures,
		"WriteTxnMarkers": kmsg.WriteTxnMarkers, "DescribeAcls": kmsg.DescribeACLs, "DescribeClientQuotas": kmsg.DescribeClientQuotas,
		"ConsumerGroupHeartbeat": kmsg.ConsumerGroupHeartbeat, "DescribeTopicPartitions": kmsg.DescribeTopicPartitions,
	} {
		if _, served := Find(int16(key)); served == strings.Contains(section, name) {
			t.Errorf("%s is served: %v, and docs/broker.md says otherwise", name, served)
		}
	}
}
