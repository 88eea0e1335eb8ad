package request

import "github.com/twmb/franz-go/pkg/kmsg"

// FetchSnapshot asks the quorum's leader for up to maxBytes of a snapshot of the metadata log, from
// a byte position on (KIP-630). A response to Fetch names the snapshot if the log no longer has the
// offset.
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

// SnapshotID names a snapshot by the offset and epoch at which it ends.
type SnapshotID = kmsg.FetchSnapshotRequestTopicPartitionSnapshotID
