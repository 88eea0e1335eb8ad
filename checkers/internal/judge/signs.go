package judge

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/history/traffic"
)

// signs look at a violation's facts and evidence, and never at its checker. Each is narrow: a
// wrong name makes a user dismiss a new bug.
var signs = map[kafkabugs.Sign]func(exhibit) bool{
	kafkabugs.DottedTopicFails:    exhibit.dottedTopicFails,
	kafkabugs.ReadAfterKill:       exhibit.readAfterKill,
	kafkabugs.WaitsForController:  exhibit.waitsForController,
	kafkabugs.RecreatedLeftOut:    exhibit.recreatedLeftOut,
	kafkabugs.LateWriteStays:      exhibit.lateWriteStays,
	kafkabugs.CompressedFails:     exhibit.compressedFails,
	kafkabugs.MoveShrinksISR:      func(x exhibit) bool { return x.is(KindMoveBelowMinISR) },
	kafkabugs.MaxTimestampWrong:   exhibit.maxTimestampWrong,
	kafkabugs.LogManagerFails:     exhibit.logManagerFails,
	kafkabugs.FailsAfterPowerLoss: exhibit.failsAfterPowerLoss,
	kafkabugs.AbortFenced:         exhibit.abortFenced,
	kafkabugs.RenouncingFails:     exhibit.renouncingFails,
	kafkabugs.LateEndTxn:          func(x exhibit) bool { return x.blames(history.RequestEndTxn) },
	kafkabugs.DeposedAcknowledges: exhibit.deposedAcknowledges,
	kafkabugs.LossyLeader:         func(x exhibit) bool { return x.losesRecords() && x.has(LedAfterPowerLoss) },
	kafkabugs.EndedByCopy:         exhibit.endedByCopy,
	kafkabugs.MarkerDropped:       exhibit.markerDropped,
	kafkabugs.RefusedAfterCopy:    exhibit.refusedAfterCopy,
	kafkabugs.AddedAndRemoved:     exhibit.addedAndRemoved,
	kafkabugs.SmallIndexLeftOut:   func(x exhibit) bool { return x.is(KindLeftOut, KindISRLate) && smallIndex(x.in.Run) },
	kafkabugs.TrimmedLeftOut:      exhibit.trimmedLeftOut,
	kafkabugs.NewLeaderBehind:     exhibit.newLeaderBehind,
	kafkabugs.BlankOnce:           func(x exhibit) bool { return x.wrongOnce() && !x.after(x.suspects) && x.has(BlankAtCommitter) },
	kafkabugs.BriefCoordinator:    exhibit.briefCoordinator,

	kafkabugs.ConfigsRevived:   func(exhibit) bool { return false }, // only the search shows it
	kafkabugs.OffsetsDropped:   func(exhibit) bool { return false }, // the same
	kafkabugs.FirstBatchGap:    func(exhibit) bool { return false },
	kafkabugs.GroupsRepeated:   func(exhibit) bool { return false },
	kafkabugs.RejoinFenced:     func(exhibit) bool { return false },
	kafkabugs.OwnInstanceTaken: func(exhibit) bool { return false },
	kafkabugs.EndlessAssigning: func(exhibit) bool { return false },

	kafkabugs.SizeCountedTwice:     exhibit.sizeCountedTwice,
	kafkabugs.AbortedFromTier:      exhibit.abortedFromTier,
	kafkabugs.DuplicateDirectories: exhibit.duplicateDirectories,

	kafkabugs.StepFailsCoordinator: exhibit.stepFailsCoordinator,
	kafkabugs.StepStallsTopics:     exhibit.stepStallsTopics,

	kafkabugs.RetentionReset: func(x exhibit) bool { return x.is(KindStateAltered) && strings.Contains(x.Facts.Symptom, "log start") },
	kafkabugs.OldConfigStays: func(x exhibit) bool {
		return x.is(KindChangeRefused) && strings.Contains(x.Sentence, "Unknown topic config name")
	},
	kafkabugs.OldKeyStays: exhibit.oldKeyStays,

	kafkabugs.LastEpochUnfenced: exhibit.lastEpochUnfenced,
	kafkabugs.RotationForgotten: exhibit.rotationForgotten,
	kafkabugs.BeyondLastEpoch:   exhibit.beyondLastEpoch,

	kafkabugs.FencingHidden: exhibit.fencingHidden,

	kafkabugs.LeadsWithoutMajority: func(x exhibit) bool { return x.is(KindNotResigned) },
	kafkabugs.MoveWaitsForKept:     func(x exhibit) bool { return x.is(KindMoveHeld) },
	kafkabugs.MixedWritesFail:      exhibit.mixedWritesFail,

	kafkabugs.MixedMarkersFail:       exhibit.mixedMarkersFail,
	kafkabugs.LostAfterLateISRChange: exhibit.lostAfterLateISRChange,
	kafkabugs.ReturnedLeaderUnlocks:  exhibit.returnedLeaderUnlocks,
	kafkabugs.StopHangsWithoutDelay:  exhibit.stopHangsWithoutDelay,
	kafkabugs.OldFetchBlank:          exhibit.oldFetchBlank,
	kafkabugs.LateInBacklog:          exhibit.lateInBacklog,
	kafkabugs.StepStallsBroker:       exhibit.stepStallsBroker,

	kafkabugs.AddedSkipped:    func(x exhibit) bool { return x.skipsFirst() && x.cites(history.ShareAdded) },
	kafkabugs.UnstoredSkipped: func(x exhibit) bool { return x.skipsFirst() && !x.cites(history.ShareAdded) },
}

// searchSigns have the beginning of a finding's signature, and a condition for its steps.
var searchSigns = map[kafkabugs.Sign]struct {
	signature string
	steps     func(string) bool
}{
	kafkabugs.DottedTopicFails:  {"CreateTopics:UNKNOWN_SERVER_ERROR", containingAll("DeleteTopics ", "$a")},
	kafkabugs.MaxTimestampWrong: {"ListOffsets.Offset", containingAll("Timestamp: -3")},
	kafkabugs.ConfigsRevived:    {"DescribeConfigs.Value", containingAll("DeleteTopics ", "CreateTopics ")},
	kafkabugs.OffsetsDropped:    {"OffsetFetch", commitsInTwoEpochs},
	kafkabugs.FirstBatchGap:     {"Produce:NONE-for-UNKNOWN_PRODUCER_ID", containingAll("Transactional: true")},
	kafkabugs.GroupsRepeated:    {"ConsumerGroupDescribe.Groups:count", containingAll()},
	kafkabugs.RejoinFenced:      {"ConsumerGroupHeartbeat:FENCED_MEMBER_EPOCH-for-rejoin", containingAll()},
	kafkabugs.OwnInstanceTaken:  {"ConsumerGroupHeartbeat:UNRELEASED_INSTANCE_ID-for-static-rejoin", containingAll()},
	kafkabugs.EndlessAssigning:  {"Assignment:endless-rebalance", containingAll(`"range"`, `"uniform"`)},
}

func containingAll(texts ...string) func(string) bool {
	return func(steps string) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(steps, text) })
	}
}

var epochOfCommit = regexp.MustCompile(`(?m)^TxnOffsetCommit .*TransactionalID: ([^,}]+).* ProducerEpoch: ([^,}]+)`)

// commitsInTwoEpochs is true if steps commit offsets in two epochs of one transactional id.
func commitsInTwoEpochs(steps string) bool {
	epochs := map[string]string{}
	for _, commit := range epochOfCommit.FindAllStringSubmatch(steps, -1) {
		id, epoch := commit[1], commit[2]
		if earlier, has := epochs[id]; has && earlier != epoch {
			return true
		}
		epochs[id] = epoch
	}
	return false
}

func (x exhibit) stepFailsCoordinator() bool {
	ofGroups := []kmsg.Key{kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.TxnOffsetCommit, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.ConsumerGroupHeartbeat}
	if x.in.LargestStep(Window{From: x.Time - briefly, To: x.Time}).By == 0 {
		return false
	}
	return x.is(KindUnexpected) && x.operation(func(op *history.Operation) bool {
		return op.Attempt() != nil && slices.ContainsFunc(ofGroups, func(key kmsg.Key) bool { return key.Name() == string(op.Attempt().Request) })
	}) || x.item(func(e *traffic.Exchange, it traffic.Item) bool {
		return e.Is(ofGroups...) && (it.Code == kerr.UnknownServerError.Code || e.Code == kerr.UnknownServerError.Code)
	})
}

// stepStallsTopics needs a step that is at least as long as the bound.
func (x exhibit) stepStallsTopics() bool {
	step := x.in.LargestStep(Window{From: x.Time - int64(x.Facts.Bound), To: x.Time})
	return x.is(KindNoProgress) && x.Facts.Symptom == "topic changes" && step.By.Abs() >= x.Facts.Bound
}

// mixedWritesFail needs a node that is upgraded, and one that is not yet. The new broker gives the
// producer NOT_ENOUGH_REPLICAS or NETWORK_EXCEPTION for a write that it could not verify.
func (x exhibit) mixedWritesFail() bool {
	var upgraded []int32
	for _, f := range x.in.Faults() {
		if chaos.KindOf(f.Kind).Upgrades() && f.Healed != 0 && f.Healed <= x.Time {
			upgraded = append(upgraded, f.Nodes...)
		}
	}
	if len(upgraded) == 0 || len(Except(x.in.Run.NodeIDs(), upgraded)) == 0 {
		return false
	}
	unverified := func(code int16) bool {
		return code == kerr.NotEnoughReplicas.Code || code == kerr.NetworkException.Code
	}
	stalled := x.is(KindNoProgress) && x.Facts.Symptom == "transactions"
	return stalled || x.item(func(e *traffic.Exchange, it traffic.Item) bool {
		return e.Is(kmsg.Produce) && e.TransactionalID != "" && unverified(it.Code)
	})
}

func (x exhibit) oldKeyStays() bool {
	return x.is(KindChangeMissing) && x.after(func(f *history.Fault) bool { return f.OnRaftLeader && chaos.KindOf(f.Kind).Restarts() }) &&
		x.operation(func(op *history.Operation) bool {
			change, is := op.Payload().(*history.ChangeOp)
			return is && change.Retires
		})
}

func (x exhibit) skipsFirst() bool {
	return x.is(KindShareSkipped, KindShareDropped) && x.has(BeforeStoredStart)
}

func (x exhibit) cites(step history.ShareStep) bool {
	return x.operation(func(op *history.Operation) bool {
		p, is := op.Payload().(*history.ShareStepOp)
		return is && p.Step == step
	})
}

func (x exhibit) readAfterKill() bool {
	return x.is(KindIncarnationLost) && x.operation(func(op *history.Operation) bool {
		_, isRead := op.Payload().(*history.IncarnationReadOp)
		return isRead && x.after(func(f *history.Fault) bool {
			hasJustEnded := f.Asked <= op.Invoke && op.Invoke <= f.Healed+briefly
			return chaos.KindOf(f.Kind).OnlyKills() && slices.Contains(f.Nodes, op.Node) && hasJustEnded
		})
	})
}

func (x exhibit) dottedTopicFails() bool {
	deleted := func(topic string) bool {
		return strings.ContainsAny(topic, "._") && slices.ContainsFunc(x.in.changes()[topic], func(c ISRAt) bool { return c.Gone })
	}
	return x.operation(func(op *history.Operation) bool {
		step, _ := op.Payload().(*history.IncarnationOp)
		return strings.Contains(op.Error, kerr.UnknownServerError.Message) &&
			(op.Meta != nil && op.Meta.Kind == history.MetaCreate && deleted(op.Meta.Name) || step != nil && step.Step == history.StepCreate && deleted(step.Topic))
	}) || x.item(func(e *traffic.Exchange, it traffic.Item) bool {
		return e.Is(kmsg.CreateTopics) && it.Code == kerr.UnknownServerError.Code && deleted(it.Topic)
	})
}

func (x exhibit) waitsForController() bool {
	return x.is(KindNoWrites, KindStandstill, KindFailoverLate, KindLeftOut, KindLeaderless) &&
		x.after(func(f *history.Fault) bool {
			return f.OnRaftLeader && chaos.KindOf(f.Kind).Silences() && Touches(f, x.Time)
		})
}

func (x exhibit) recreatedLeftOut() bool {
	return x.is(KindLeftOut, KindIncarnationStuck) && x.after(func(f *history.Fault) bool {
		states := x.in.changes()[x.Facts.Topic]
		gone := slices.IndexFunc(states, func(c ISRAt) bool { return c.Gone && Touches(f, c.Time) })
		if gone < 0 || !chaos.Does(f.Kind, chaos.Ending, chaos.Cycling) {
			return false
		}
		out := map[int32][]int32{} // of each partition, when the violation was found
		for _, c := range states[gone:] {
			if c.Time <= x.Time {
				out[c.Partition] = Except(c.Replicas, c.ISR)
			}
		}
		for _, nodes := range out {
			if slices.ContainsFunc(nodes, func(n int32) bool {
				return slices.Contains(f.Nodes, n) && (len(x.Nodes) == 0 || slices.Contains(x.Nodes, n))
			}) {
				return true
			}
		}
		return false
	})
}

// blames reports whether a late request of this type broke the violation's transaction.
func (x exhibit) blames(r history.Request) bool {
	return x.Facts.Request != "" && x.operation(func(op *history.Operation) bool {
		return op.ID == x.Facts.Request && op.Attempt() != nil && op.Attempt().Request == r
	})
}

func (x exhibit) lateWriteStays() bool {
	return x.blames(history.RequestProduce) || x.is(KindHanging, KindTxnOverdue, KindKeyHanging) &&
		x.after(func(f *history.Fault) bool {
			return chaos.KindOf(f.Kind).Fate == history.FateLate && f.Request == history.RequestProduce
		})
}

func (x exhibit) compressedFails() bool {
	fails := func(code int16) bool { return code == kerr.UnknownServerError.Code || code == kerr.InvalidRecord.Code }
	// of reports whether a violation is about such a write of a transactional id; "": of any.
	of := func(x exhibit, id string) bool {
		return x.is(KindUnexpected) && x.operation(func(op *history.Operation) bool {
			r, is := op.Payload().(*history.TxnRequestOp)
			if !is || r.Request != history.RequestProduce || !fails(r.Code) || id != "" && id != r.TransactionalID {
				return false
			}
			whole := x.in.Transactions().Transaction(r.Txn)
			return whole != nil && whole.Payload().(*history.TransactionOp).Compression != ""
		})
	}
	return of(x, "") || x.item(func(e *traffic.Exchange, it traffic.Item) bool { // which names no codec
		return e.Is(kmsg.Produce) && e.TransactionalID != "" && fails(it.Code) && x.beside(func(y exhibit) bool { return of(y, e.TransactionalID) })
	})
}

// maxTimestampWrong needs the right timestamp: no cited record has a later one.
func (x exhibit) maxTimestampWrong() bool {
	return x.is(KindOffsetWrong) && x.operation(func(op *history.Operation) bool {
		q, is := op.Payload().(*history.KeyedLookupOp)
		return is && q.Lookup == history.LookupMaxTime && op.Complete == x.Time && !x.operation(func(op *history.Operation) bool {
			w, is := op.Payload().(*history.KeyedWriteOp)
			return is && slices.ContainsFunc(w.Records, func(r history.KeyedRecord) bool { return r.Time > q.Time })
		})
	})
}

// logManagerFails rules out the other known causes of that line: the log names the exception only
// on the next one.
func (x exhibit) logManagerFails() bool {
	hit := func(f *history.Fault) bool { return len(x.Nodes) == 1 && slices.Contains(f.Nodes, x.Nodes[0]) }
	return strings.Contains(x.Sentence, "Error starting LogManager") && !smallIndex(x.in.Run) &&
		x.after(func(f *history.Fault) bool { return hit(f) && chaos.Does(f.Kind, chaos.Ending, chaos.Cycling) }) &&
		!x.after(func(f *history.Fault) bool { return hit(f) && chaos.Does(f.Kind, chaos.Rotting) })
}

func (x exhibit) failsAfterPowerLoss() bool {
	return x.logManagerFails() && x.after(func(f *history.Fault) bool {
		return chaos.KindOf(f.Kind).CutsPower() && slices.Contains(f.Nodes, x.Nodes[0]) && Touches(f, x.Time)
	})
}

func (x exhibit) renouncingFails() bool {
	return x.is(KindFatal) && strings.Contains(x.Sentence, "exception while renouncing leadership")
}

func (x exhibit) duplicateDirectories() bool {
	return strings.Contains(x.Sentence, "Error starting LogManager") && len(x.Nodes) == 1 &&
		x.after(func(f *history.Fault) bool {
			return chaos.Needs(f.Kind, chaos.SecondLogDir) && slices.Contains(f.Nodes, x.Nodes[0])
		})
}

// sizeCountedTwice also names the records that the final read misses for that.
func (x exhibit) sizeCountedTwice() bool {
	early := func(y exhibit) bool {
		t := y.in.Topic(y.Facts.Topic)
		return y.is(KindRetainedTooShort) && y.Facts.Subject() == x.Facts.Subject() && t != nil && t.Tiered && t.RetentionBytes > 0 && y.after(Deposes)
	}
	return early(x) || x.is("lost-prefix", "hole", KindReadChanged, KindReadGone) && x.Facts.Offsets != nil && x.beside(func(y exhibit) bool {
		return early(y) && x.Facts.Offsets.Last <= y.Facts.Offsets.Last
	})
}

func (x exhibit) abortedFromTier() bool {
	return x.is(KindAbortedRead) && x.operation(func(op *history.Operation) bool {
		r, is := op.Payload().(*history.TxnReadOp)
		return is && r.Remote
	})
}

func (x exhibit) suspects(f *history.Fault) bool { return x.Facts.Blames(f.ID) }

func (x exhibit) deposedAcknowledges() bool {
	return x.is(KindOffsetLost) && x.after(func(f *history.Fault) bool {
		return x.suspects(f) && chaos.KindOf(f.Kind).Silences() && x.operation(func(op *history.Operation) bool {
			return op.Attempt() != nil && op.Attempt().Request == history.RequestOffsetCommit && op.Complete >= f.Asked
		})
	})
}

func (x exhibit) losesRecords() bool {
	return strings.HasPrefix(x.Kind, "lost-") || x.is(KindInconsistent, KindReadGone, KindReadChanged, KindKeyLost, KindKeyForked)
}

// copyKey is what a broker keeps the state of a verification for.
type copyKey struct {
	node      int32
	partition Partition
	producer  history.ProducerEpoch
}

type refusedCopy struct {
	sequence int32
	sent     int64
}

// refusedCopies are the batches that were refused because their transaction was not open.
// While it is ending, Kafka says NOT_ENOUGH_REPLICAS.
func (s *Shared) refusedCopies() map[copyKey][]refusedCopy {
	notOpen := []int16{kerr.InvalidTxnState.Code, kerr.TransactionAbortable.Code, kerr.InvalidRecord.Code, kerr.NotEnoughReplicas.Code}
	out := map[copyKey][]refusedCopy{}
	_, _ = s.WalkTraffic(func(r *traffic.Record) { // the checker responses reports a damaged file
		if e := r.Exchange; e != nil && e.Is(kmsg.Produce) && e.TransactionalID != "" {
			for _, it := range e.Items {
				if key := keyOfCopy(e, it); slices.Contains(notOpen, it.Code) {
					out[key] = append(out[key], refusedCopy{it.Batch.Sequence, e.Sent})
				}
			}
		}
	})
	return out
}

func keyOfCopy(e *traffic.Exchange, it traffic.Item) copyKey {
	return copyKey{e.Node, Partition{Topic: it.Topic, Partition: it.Partition}, it.Batch.Producer}
}

// refusedAfterCopy needs a copy that came after the last acknowledged batch was sent: an append
// clears the state.
func (x exhibit) refusedAfterCopy() bool {
	follows := func(code int16, key copyKey, sequence int32, since int64) bool {
		return code == kerr.OutOfOrderSequenceNumber.Code && slices.ContainsFunc(x.in.refusedCopies()[key], func(c refusedCopy) bool {
			return c.sequence < sequence && since <= c.sent && c.sent <= x.Time
		})
	}
	var acked int64
	return x.is(KindFatalError, KindGroundless) && x.item(func(e *traffic.Exchange, it traffic.Item) bool {
		return follows(it.Code, keyOfCopy(e, it), it.Batch.Sequence, it.Known.Sent)
	}) || x.is(KindProducerForgotten) && x.operation(func(op *history.Operation) bool {
		if op.Outcome == history.OK {
			acked = op.Invoke
		}
		w, is := op.Payload().(*history.KeyedWriteOp)
		return is && follows(w.Code, copyKey{op.Node, w.TopicPartition, w.Producer}, w.Sequence, acked)
	})
}

// abortFenced needs an epoch in which nothing succeeded, as the last transaction was still ending.
func (x exhibit) abortFenced() bool {
	return x.is(KindFatalError) && x.exchange(func(abort *traffic.Exchange) bool {
		if !abort.Is(kmsg.EndTxn) || abort.Version < 5 || abort.Commit || abort.Code != kerr.ProducerFenced.Code {
			return false
		}
		begun := false
		_, err := x.in.WalkTraffic(func(r *traffic.Record) {
			if e := r.Exchange; e != nil && e.Producer == abort.Producer && e.Sent < abort.Sent && e.OK() {
				begun = true
			}
		})
		return err == nil && !begun
	})
}

func (x exhibit) fencingHidden() bool {
	return strings.Contains(x.Sentence, "was at most fenced") && x.item(func(e *traffic.Exchange, it traffic.Item) bool {
		return e.Is(kmsg.Produce) && it.Code == kerr.InvalidTxnState.Code
	})
}

// logs reports whether the violation is the programming error that a bug is known to log.
func (x exhibit) logs(b kafkabugs.Bug) bool {
	return x.is(KindLoggedBug) && b.Logs != "" && strings.Contains(x.Sentence, b.Logs)
}

func (x exhibit) addedAndRemoved() bool {
	if !x.is(KindMoveStuck) || x.Facts.Partition == nil {
		return false
	}
	for _, c := range slices.Backward(x.in.changes()[x.Facts.Topic]) {
		if c.Partition == *x.Facts.Partition && c.Time <= x.Time {
			return len(Except(c.Adding, GoalOf(c.PartitionChange))) > 0
		}
	}
	return false
}

var indexSize = regexp.MustCompile(`(?:segment\.index|log\.index\.size\.max)\.bytes\W+(\d+)`)

// smallIndex reports whether the scenario or the user has made indexes so small that they fill.
func smallIndex(run *history.Run) bool {
	return slices.ContainsFunc(indexSize.FindAllStringSubmatch(fmt.Sprint(run.ScenarioYAML, TraitsOf(run).settings), -1), func(m []string) bool {
		size, err := strconv.Atoi(m[1])
		return err == nil && size <= 64<<10
	})
}

// trimmedTopic is the one in which the workload census deletes a part of each first batch.
var trimmedTopic = regexp.MustCompile(`census\.\d+a$`)

func (x exhibit) trimmedLeftOut() bool {
	if !trimmedTopic.MatchString(x.Facts.Topic) || x.Facts.Partition == nil || len(x.Nodes) != 1 {
		return false
	}
	hasLed := func(node int32) bool {
		return slices.ContainsFunc(x.terms(x.Facts.Topic, *x.Facts.Partition, node), func(w Window) bool { return w.To <= x.Time })
	}
	if x.is(KindReplicaMissing) { // its node is the leader, and it does not say which replica is missing
		return slices.ContainsFunc(x.in.Run.NodeIDs(), hasLed)
	}
	return x.is(KindLeftOut) && hasLed(x.Nodes[0])
}

// briefly is how long a new leader may take to catch up, or to load its groups.
const briefly = int64(5 * time.Second)

func (x exhibit) newLeaderBehind() bool {
	const latest = -1
	behind := x.is(KindOffsetWrong) && x.has(BehindOthersOnly) || x.is(KindWrongResponse) && x.item(func(e *traffic.Exchange, it traffic.Item) bool {
		return e.Is(kmsg.ListOffsets) && it.Asked == latest && it.Code == 0 && it.Got < it.Known.Offset && it.Known.Node != e.Node &&
			slices.ContainsFunc(x.terms(it.Topic, it.Partition, e.Node), func(w Window) bool { return near(w.From, x.Time) })
	})
	return behind && !x.beside(func(y exhibit) bool { return y.losesRecords() && y.Facts.Subject() == x.Facts.Subject() })
}

// near allows for both orders, as Soak reads the metadata log no sooner than the brokers do.
func near(a, b int64) bool { return max(a, b)-min(a, b) <= briefly }

// terms are the times in which a node led a partition.
func (x exhibit) terms(topic string, partition, node int32) (out []Window) {
	leads := false
	for _, c := range x.in.changes()[topic] {
		if c.Partition != partition || leads == (c.Leader == node) {
			continue
		}
		if leads = !leads; leads {
			out = append(out, Window{From: c.Time, To: Never})
		} else {
			out[len(out)-1].To = c.Time
		}
	}
	return out
}

func (x exhibit) wrongOnce() bool {
	return x.is(KindOffsetLost, KindOffsetWentBack) && x.has(WrongOnce)
}

func (x exhibit) briefCoordinator() bool {
	if !x.wrongOnce() || len(x.Nodes) == 0 {
		return false
	}
	var size int32
	for _, c := range x.in.changes()[OffsetsLog] {
		size = max(size, c.Partition+1)
	}
	asked := x.Nodes[len(x.Nodes)-1]
	return slices.ContainsFunc(x.terms(OffsetsLog, LogPartition(x.Facts.Group, size), asked), func(w Window) bool {
		return near(w.From, w.To) && near(w.To, x.Time)
	})
}

// LogPartition is the partition of a coordinator's log that has a key, as Kafka computes it.
func LogPartition(key string, partitions int32) int32 {
	var hash int32
	for _, unit := range utf16.Encode([]rune(key)) {
		hash = 31*hash + int32(unit)
	}
	return max(hash, -hash, 0) % max(partitions, 1)
}
