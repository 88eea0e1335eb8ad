package attached

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/text/english"
	"soak/workloads/connect"
)

// failedAfter is how long a replica must be listed as offline before nobody waits for it (ns). A
// broker that returns may be listed as up a moment before its replicas are.
const failedAfter = 10 * second

// replica is a broker's copy of a partition of the run's topic.
type replica struct{ partition, broker int32 }

// noteOffline keeps since when replicas are on a failed disk.
func (v *view) noteOffline(at int64, p *history.PartitionSeen) {
	maps.DeleteFunc(v.offline, func(r replica, _ int64) bool {
		return r.partition == p.Partition && !slices.Contains(p.Offline, r.broker)
	})
	for _, id := range p.Offline {
		if r := (replica{p.Partition, id}); v.offline[r] == 0 {
			v.offline[r] = at
		}
	}
}

// failed are the replicas that only a new disk brings back.
func (v *view) failed(now int64) map[replica]bool {
	all := map[replica]bool{}
	for r, since := range v.offline {
		if now >= since+failedAfter {
			all[r] = true
		}
	}
	return all
}

// unreadable are the replicas that the final read leaves out: those on a failed disk or a silent
// broker. Their partition must have gone on without them. If it has not, they may hold the only
// copy of a record, which would look lost.
func (v *view) unreadable(now int64) map[replica]history.ObstacleKind {
	out, failed := map[replica]history.ObstacleKind{}, v.failed(now)
	for _, partition := range v.Partitions {
		p := v.Of(partition)
		if p == nil || p.Leader < 0 || v.IsSilent(p.Leader) {
			continue
		}
		for _, id := range p.Replicas {
			switch r := (replica{p.Partition, id}); {
			case id == p.Leader || slices.Contains(p.Poll.ISR, id): // even if it is offline
			case failed[r]:
				out[r] = history.ObstacleDisk
			case v.IsSilent(id) && slices.Contains(v.brokers, id):
				out[r] = history.ObstacleBrokerAway
			}
		}
	}
	return out
}

func oneReplica() history.Obstacle {
	return history.Obstacle{
		Kind: history.ObstacleOneReplica, What: "the run's topic has one replica, so no partition can fail over",
		Remedy: "add --replication-factor 3, or --like TOPIC; the default is default.replication.factor of the controllers",
	}
}

// Obstacles says what the cluster has kept the run from testing. It is for after the run, and
// asks the brokers for the names of failed disks.
func (l *Loop) Obstacles(ctx context.Context, to *connect.Cluster) []history.Obstacle {
	return l.obstacles(failedDisks(ctx, to, l.suspects()))
}

// suspects are the brokers that may have a failed disk. One may fail before the controller knows
// which replicas it holds. And it may hold only those of other topics, for which faults wait.
func (l *Loop) suspects() (ids []int32) {
	othersLag := l.breaking != nil && l.breaking.topics != nil && l.breaking.topics.Lagging > 0
	for _, id := range l.view.brokers {
		mayLag := othersLag || !l.view.inSync(id)
		if l.finalRead && !l.view.IsSilent(id) && mayLag {
			ids = append(ids, id)
		}
	}
	return ids
}

func (l *Loop) obstacles(disks map[int32][]string) (found []history.Obstacle) {
	if !l.finalRead {
		return nil
	}
	for _, id := range l.view.brokers {
		unread, offline := 0, false
		for r := range l.unread {
			if r.broker == id {
				unread++
			}
		}
		for r := range l.failed {
			offline = offline || r.broker == id
		}
		judged := ""
		if unread > 0 {
			judged = fmt.Sprintf(", so the records are judged without its %s", english.Plural(unread, "replica"))
		}
		switch {
		case l.away[id]:
			found = append(found, history.Obstacle{
				Kind: history.ObstacleBrokerAway, What: fmt.Sprintf("broker %d did not come back%s", id, judged),
				Remedy: fmt.Sprintf("start broker %d, or read its log; then run again", id),
			})
		case offline || len(disks[id]) > 0:
			disk := "a disk"
			if len(disks[id]) > 0 {
				disk = "the disk " + strings.Join(disks[id], ", ")
			}
			found = append(found, history.Obstacle{
				Kind: history.ObstacleDisk, What: fmt.Sprintf("%s of broker %d has failed%s", disk, id, judged),
				Remedy: "replace the disk as soak inspect says, then run again",
			})
		}
	}
	if l.view.unreplicated() {
		found = append(found, oneReplica())
	}
	return found
}

// unreplicated reports whether the topic has one replica, although there are brokers for more.
func (v *view) unreplicated() bool {
	if len(v.brokers) <= 1 {
		return false
	}
	first := v.Of(v.Partitions[0])
	return first != nil && len(first.Replicas) == 1
}

// disksWithin is short: the verdict waits, and needs no name.
const disksWithin = 3 * time.Second

// failedDisks lists the failed log directories of brokers, if the user may see them.
func failedDisks(ctx context.Context, to *connect.Cluster, brokers []int32) map[int32][]string {
	if len(brokers) == 0 || !knows(to, kmsg.DescribeLogDirs) {
		return nil
	}
	client, err := to.Client()
	if err != nil {
		return nil
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, disksWithin)
	defer cancel()
	failed := map[int32][]string{}
	for _, id := range brokers {
		resp, err := request.DescribeLogDirs().RequestWith(ctx, client.Broker(int(id)))
		if err != nil {
			continue
		}
		for _, d := range resp.Dirs {
			if d.ErrorCode == kerr.KafkaStorageError.Code {
				failed[id] = append(failed[id], d.Dir)
			}
		}
	}
	return failed
}
