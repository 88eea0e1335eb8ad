package request

import "github.com/twmb/franz-go/pkg/kmsg"

// FetchSnapshot reads a snapshot of the KRaft metadata log from the quorum's leader (KIP-630). A
// Fetch names the snapshot if the log no longer has the offset that it asks for.

// SnapshotID names a snapshot by the offset and epoch at which it ends.
type SnapshotID = kmsg.FetchSnapshotRequestTopicPartitionSnapshotID

// FetchSnapshot asks, as an observer, for up to maxBytes of a snapshot, from a byte position on.
func FetchSnapshot(
	id SnapshotID, leaderEpoch int32, position int64, maxBytes int32,
) *kmsg.FetchSnapshotRequest {
	req := kmsg.NewPtrFetchSnapshotRequest()
	req.MaxBytes = maxBytes
	req.Topics = []kmsg.FetchSnapshotRequestTopic{{
		Topic: MetadataTopic,
		Partitions: []kmsg.FetchSnapshotRequestTopicPartition{
			{CurrentLeaderEpoch: leaderEpoch, SnapshotID: id, Position: position},
		},
	}}
	return req
}
