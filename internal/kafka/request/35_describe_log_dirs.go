package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// DescribeLogDirs asks a broker for its log directories, and for its replicas of these partitions,
// which may be none. A failed directory has the code KAFKA_STORAGE_ERROR.
//
// Version 3 has an error code for the whole response (KIP-784). Version 4 returns each directory's
// total and usable bytes (KIP-827).
func DescribeLogDirs(partitions ...history.TopicPartition) *kmsg.DescribeLogDirsRequest {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would mean all
	for _, t := range numbersByTopic(partitions) {
		req.Topics = append(req.Topics, kmsg.DescribeLogDirsRequestTopic(t))
	}
	return req
}

// DescribeLogDirsOfAll asks for the directories, and for all replicas in them.
func DescribeLogDirsOfAll() *kmsg.DescribeLogDirsRequest {
	return kmsg.NewPtrDescribeLogDirsRequest()
}

// StoredReplica is a partition's copy in one log directory.
type StoredReplica struct {
	history.TopicPartition
	Dir    string
	Bytes  int64
	Future bool // a copy that is still moving here from another directory (KIP-113)
}

// StoredReplicas lists the replicas in all directories of a response.
func StoredReplicas(resp *kmsg.DescribeLogDirsResponse) []StoredReplica {
	var replicas []StoredReplica
	for _, dir := range resp.Dirs {
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				replicas = append(replicas, StoredReplica{
					TopicPartition: history.TopicPartition{Topic: t.Topic, Partition: p.Partition},
					Dir:            dir.Dir,
					Bytes:          p.Size,
					Future:         p.IsFuture,
				})
			}
		}
	}
	return replicas
}
