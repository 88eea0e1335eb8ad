package responses

import (
	"cmp"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
)

// The table follows Kafka's source: the classes of its responses, KafkaApis, ReplicaManager, both
// coordinators, CoordinatorOperationExceptionHelper and the controller. A release shows in the
// versions that it speaks, so a code that a release brought is listed from its version on.

type (
	requests []kmsg.Key
	codes    []*kerr.Error
)

// row says what must be true for some errors of some requests.
type row struct {
	codes    codes
	requests requests
	from     int16  // the first version that may get them
	means    string // for `soak checkers`, which prints it without the other rows
	reason   func(*inquiry) finding
}

var (
	ofReaders      = requests{kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch}
	ofLeaders      = slices.Concat(requests{kmsg.Produce}, ofReaders, requests{kmsg.DeleteRecords, kmsg.DescribeProducers})
	ofMembers      = requests{kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.TxnOffsetCommit}
	ofGroups       = slices.Concat(ofMembers, requests{kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.DescribeGroups, kmsg.DeleteGroups, kmsg.ConsumerGroupHeartbeat})
	ofEpochs       = requests{kmsg.ConsumerGroupHeartbeat, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.OffsetFetch}
	ofTransactions = requests{kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.EndTxn}
	ofProducers    = slices.Concat(requests{kmsg.Produce, kmsg.TxnOffsetCommit}, ofTransactions)
	ofCoordinators = slices.Concat(ofGroups, ofTransactions, requests{kmsg.DescribeTransactions, kmsg.ListGroups, kmsg.ListTransactions})
	ofConfigs      = requests{kmsg.DescribeConfigs, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs}
	ofController   = slices.Concat(requests{kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.ElectLeaders}, ofConfigs)
	ofCluster      = requests{kmsg.Metadata, kmsg.DescribeCluster, kmsg.FindCoordinator, kmsg.ApiVersions}
	ofAll          = slices.Concat(ofLeaders, ofCoordinators, ofController, ofCluster)
	ofTopics       = slices.Concat(ofLeaders, ofController, requests{kmsg.Metadata, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.AddPartitionsToTxn})
)

func notJudged(*inquiry) finding { return untold }

// table is searched in order.
func table() []row {
	const (
		disturbance = "a fault, or a change of a leader or an ISR; else it passes within seconds"
		fencing     = "a newer epoch was asked for, or an open transaction's timeout has passed"
		newLeader   = "the high watermark was below the beginning of the leader's epoch"
		diskFault   = "a fault of the node's disk"
		memberGone  = "the member left or was replaced, or its session or rebalance timeout may have passed"
		wrongState  = fencing + "; or the partition was not added, or another EndTxn has ended the transaction"
		unjudged    = "not judged"
	)
	produce, fetch, join := requests{kmsg.Produce}, requests{kmsg.Fetch}, requests{kmsg.JoinGroup}
	return []row{
		{codes{kerr.UnknownTopicOrPartition, kerr.UnknownTopicID}, ofTopics, 0, "the topic or partition did not exist, or the node did not know it yet", (*inquiry).absent},
		{codes{kerr.NotLeaderForPartition}, ofLeaders, 0, "the node did not lead the partition throughout, in one epoch", (*inquiry).notLeader},
		{codes{kerr.FencedLeaderEpoch}, ofReaders, 0, "the node's leader epoch was higher than the request's", (*inquiry).newerEpoch},
		{codes{kerr.UnknownLeaderEpoch}, ofReaders, 0, "the node's leader epoch was lower than the request's", (*inquiry).olderEpoch},
		{codes{kerr.NotEnoughReplicas}, produce, 0, "`acks=all` and a short ISR; or a transaction's coordinator cannot verify it for a moment", (*inquiry).shortISROrUnverified},
		{codes{kerr.NotEnoughReplicasAfterAppend}, produce, 0, "`acks=all` and a short ISR", (*inquiry).shortISR},
		{codes{kerr.RequestTimedOut}, requests{kmsg.Produce, kmsg.DeleteRecords}, 0, "the request's timeout has passed", (*inquiry).timedOut},
		{codes{kerr.OffsetOutOfRange}, requests{kmsg.Fetch, kmsg.DeleteRecords}, 0, "the offset lay outside the log", (*inquiry).outsideLog},
		{codes{kerr.OffsetNotAvailable}, ofReaders, 5, newLeader, (*inquiry).newLeader},
		{codes{kerr.LeaderNotAvailable}, requests{kmsg.ListOffsets, kmsg.DeleteRecords}, 0, newLeader, (*inquiry).newLeader},
		{codes{kerr.LeaderNotAvailable}, requests{kmsg.Metadata}, 0, "the topic is new, or its leader is unavailable", (*inquiry).leaderless},
		{codes{kerr.KafkaStorageError}, ofLeaders, 0, diskFault, (*inquiry).diskFault},
		{codes{kerr.CorruptMessage}, fetch, 0, diskFault, (*inquiry).diskFault},
		{
			codes{kerr.CorruptMessage, kerr.InvalidRecord, kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidTimestamp, kerr.UnsupportedForMessageFormat},
			produce, 0, "the topic's settings refuse the batch: never where Soak chose them", (*inquiry).wrongBatch,
		},
		{
			codes{kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID}, produce, 0,
			"the batch before it may not have arrived, or is deleted; or five later ones were sent", (*inquiry).sequenceGap,
		},

		{codes{kerr.NotCoordinator}, ofCoordinators, 0, "the node did not lead the coordinator's log throughout, or was handing it over", (*inquiry).notCoordinator},
		{codes{kerr.CoordinatorLoadInProgress}, ofCoordinators, 0, "the node had led the coordinator's log for only seconds", (*inquiry).loading},
		{codes{kerr.CoordinatorNotAvailable}, ofCoordinators, 0, "the coordinator's log changed its leader, had a short ISR, or took 5 s to replicate", (*inquiry).unavailable},
		{codes{kerr.UnknownMemberID}, ofGroups, 0, memberGone, (*inquiry).unknownMember},
		{codes{kerr.IllegalGeneration}, ofMembers, 0, memberGone + "; or it has joined another generation", (*inquiry).otherGeneration},
		{codes{kerr.RebalanceInProgress}, ofMembers, 0, "a member joined, left or may have timed out, or a second SyncGroup replaced this one", (*inquiry).rebalancing},
		{codes{kerr.FencedInstanceID}, ofMembers, 0, "another member joined as that instance", (*inquiry).replacedInstance},
		{codes{kerr.MemberIDRequired}, join, 4, "the request has neither a member id nor an instance id", (*inquiry).withoutID},
		{codes{kerr.GroupIDNotFound}, ofGroups, 0, "the group may have had no member", (*inquiry).noGroup},
		{codes{kerr.NonEmptyGroup, kerr.GroupSubscribedToTopic}, requests{kmsg.DeleteGroups, kmsg.OffsetDelete}, 0, "somebody has joined the group", (*inquiry).hasMembers},
		{codes{kerr.UnstableOffsetCommit}, requests{kmsg.OffsetFetch}, 7, "`require_stable`, and a transaction with the group's offsets may be open; on other servers also a commit in flight", (*inquiry).pendingCommit},

		{codes{kerr.ProducerFenced}, requests{kmsg.InitProducerID}, 4, fencing, (*inquiry).fenced},
		{codes{kerr.ProducerFenced}, requests{kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.EndTxn, kmsg.TxnOffsetCommit}, 2, fencing, (*inquiry).fenced},
		{codes{kerr.InvalidProducerEpoch, kerr.InvalidProducerIDMapping}, ofProducers, 0, fencing, (*inquiry).staleOrEnded},
		{
			codes{kerr.InvalidTxnState}, ofProducers, 0,
			wrongState + ". On Kafka, fencing alone is no reason for Produce", (*inquiry).wrongState,
		},
		{codes{kerr.TransactionAbortable}, produce, 11, wrongState, (*inquiry).wrongState},
		{codes{kerr.TransactionAbortable}, slices.Concat(requests{kmsg.TxnOffsetCommit}, ofTransactions), 4, wrongState, (*inquiry).wrongState},
		{codes{kerr.ConcurrentTransactions}, ofProducers, 0, "the transaction before it is ending: that passes within seconds", (*inquiry).ending},
		{codes{kerr.TransactionalIDNotFound}, requests{kmsg.DescribeTransactions}, 0, "the id had not been given an epoch", (*inquiry).noSuchID},
		{codes{kerr.OperationNotAttempted}, requests{kmsg.AddPartitionsToTxn}, 0, "another partition of the request failed", (*inquiry).otherItemFailed},

		{codes{kerr.TopicAlreadyExists}, requests{kmsg.CreateTopics}, 0, "the topic existed", (*inquiry).exists},
		{codes{kerr.InvalidTopicException}, ofTopics, 0, "the name is invalid, or may be an internal one", (*inquiry).wrongName},
		{codes{kerr.InvalidPartitions}, requests{kmsg.CreateTopics, kmsg.CreatePartitions}, 0, "the number is invalid, or the topic had as many", (*inquiry).wrongCount},
		{
			codes{kerr.InvalidReplicationFactor}, requests{kmsg.CreateTopics, kmsg.CreatePartitions, kmsg.Metadata}, 0,
			"there are fewer nodes, or some may be unavailable", (*inquiry).tooFewNodes,
		},
		{codes{kerr.ElectionNotNeeded}, requests{kmsg.ElectLeaders}, 0, "the preferred replica led", (*inquiry).preferredLeads},
		{codes{kerr.NotController, kerr.RequestTimedOut}, slices.Concat(ofController, ofCluster), 0, disturbance, (*inquiry).disturbed},
		{codes{kerr.CoordinatorNotAvailable}, requests{kmsg.FindCoordinator}, 0, disturbance, (*inquiry).passing},
		{codes{kerr.PreferredLeaderNotAvailable, kerr.EligibleLeadersNotAvailable}, requests{kmsg.ElectLeaders}, 0, disturbance, (*inquiry).passing},
		{codes{kerr.ReplicaNotAvailable, kerr.InconsistentTopicID, kerr.ListenerNotFound}, slices.Concat(ofReaders, requests{kmsg.Metadata}), 0, disturbance, (*inquiry).disturbed},
		{codes{kerr.RequestTimedOut, kerr.NetworkException}, slices.Concat(ofCoordinators, requests{kmsg.Produce, kmsg.ListOffsets}), 0, disturbance, (*inquiry).disturbed},
		{codes{kerr.UnknownServerError}, ofAll, 0, "a fault that concerns the request, on a server other than the reference broker", (*inquiry).exception},
		{
			codes{kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed, kerr.ThrottlingQuotaExceeded},
			ofAll, 0, "a setting, or the topic is an internal one", (*inquiry).forbidden,
		},
		{
			codes{
				kerr.InconsistentGroupProtocol, kerr.InvalidSessionTimeout, kerr.InvalidGroupID, kerr.GroupMaxSizeReached,
				kerr.OffsetMetadataTooLarge, kerr.InvalidCommitOffsetSize, kerr.InvalidTransactionTimeout,
			},
			slices.Concat(ofGroups, requests{kmsg.InitProducerID}), 0, "a limit of the server: Soak keeps those of the reference broker", (*inquiry).beyondLimits,
		},
		{
			codes{kerr.InvalidRequest, kerr.InvalidConfig, kerr.PolicyViolation},
			slices.Concat(ofController, requests{
				kmsg.DeleteRecords, kmsg.ListOffsets, kmsg.OffsetFetch, kmsg.DescribeGroups, kmsg.DescribeTransactions, kmsg.FindCoordinator, kmsg.DescribeCluster,
			}), 0, "the request names an item twice, or a setting forbids it", (*inquiry).invalid,
		},
		{codes{kerr.UnsupportedVersion}, requests{kmsg.ApiVersions}, 1, "the client has tried its newest version first", (*inquiry).negotiating},

		{codes{kerr.UnsupportedVersion}, requests{kmsg.ListOffsets, kmsg.ConsumerGroupHeartbeat, kmsg.ElectLeaders}, 0, unjudged, notJudged},
		{codes{kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.FetchSessionTopicIDError}, fetch, 0, unjudged, notJudged},
		{codes{kerr.UnsupportedCompressionType}, requests{kmsg.Fetch, kmsg.Produce}, 0, unjudged, notJudged},
		{codes{kerr.DuplicateSequenceNumber}, produce, 0, "the batch has a producer id, and was sent before", (*inquiry).sentBefore},
		{
			codes{kerr.FencedMemberEpoch, kerr.StaleMemberEpoch, kerr.UnreleasedInstanceID, kerr.UnsupportedAssignor},
			ofEpochs, 0, "the group has had a member of KIP-848", (*inquiry).hasMemberEpochs,
		},
		{codes{kerr.UnsupportedVersion}, ofEpochs, 0, unjudged, notJudged},
		{codes{kerr.InvalidRequest, kerr.InvalidConfig, kerr.PolicyViolation}, requests{kmsg.Metadata, kmsg.ApiVersions, kmsg.ConsumerGroupHeartbeat}, 0, unjudged, notJudged},
		{
			codes{
				kerr.InvalidReplicaAssignment, kerr.TopicDeletionDisabled,
				kerr.ReassignmentInProgress, kerr.UnsupportedEndpointType, kerr.MismatchedEndpointType,
			},
			slices.Concat(ofController, ofCluster, requests{
				kmsg.DeleteRecords, kmsg.ListOffsets, kmsg.OffsetFetch, kmsg.DescribeGroups, kmsg.DescribeTransactions, kmsg.ConsumerGroupHeartbeat,
			}), 0, unjudged, notJudged,
		},
	}
}

type rowKey struct {
	request kmsg.Key
	code    int16
}

var rows = sync.OnceValue(func() map[rowKey]*row {
	out, all := map[rowKey]*row{}, table()
	for i := range slices.Backward(all) {
		for _, request := range all[i].requests {
			for _, e := range all[i].codes {
				out[rowKey{request, e.Code}] = &all[i]
			}
		}
	}
	return out
})

// listed reports whether the table has a type of request.
func listed(r traffic.Request) bool { return slices.Contains(ofAll, kmsg.Key(r)) }

// reasonOf asks the table. Another server may have other codes for "try again", and in a fault or
// an upgrade Kafka passes on what it got from its controller or a coordinator.
func (q *inquiry) reasonOf() finding {
	x := q.x
	if !listed(x.Request) {
		return untold
	}
	r := rows()[rowKey{kmsg.Key(x.Request), q.code}]
	if r != nil && x.Version >= r.from {
		return q.unlessSetting(r.reason(q)).given(!q.blind(), brokenOff)
	}
	f := lacks("Kafka never gives that to this request")
	if r != nil {
		f = lacks("clients know that only from version %d on", r.from)
	}
	f.kind = judge.KindUnlisted
	noFaultExplains := q.readsOwnState() || q.misdirects() || q.blamesIntactData()
	undisturbed := q.calm(q.during()) || noFaultExplains || q.givesUpUnharmed()
	return q.unlessDisturbed(q.unlessHarmless(f), undisturbed)
}

// unlessHarmless words what an unlisted code does to clients, and pleads for it if that is nothing.
func (q *inquiry) unlessHarmless(f finding) finding {
	c := clientharm.OfOneError(kmsg.Key(q.x.Request), q.code)
	if q.x.Code == q.code {
		c = clientharm.OfOneTopLevelError(kmsg.Key(q.x.Request), q.code)
	} else if q.ofPartitionAlone() {
		c = clientharm.OfOnePartitionError(kmsg.Key(q.x.Request), q.code)
	}
	if c.Harm == clientharm.None {
		return f.given(q.traits.Exact, clientsRecover)
	}
	f.consequence = c.Sentence
	if q.code == kerr.UnsupportedVersion.Code {
		return f.given(q.traits.Exact || q.accepted[q.askedOf(q.it)], lacksFeature)
	}
	return f
}

// ofPartitionAlone is true for a partition's code that its group does not have. Before version 2,
// OffsetFetch has no other place for a group's.
func (q *inquiry) ofPartitionAlone() bool {
	ofGroup := slices.ContainsFunc(q.x.Items, func(it traffic.Item) bool { return it.Partition < 0 && it.Code == q.code })
	return q.it.Partition >= 0 && q.x.Version >= 2 && !ofGroup
}

// blamesIntactData is true for CORRUPT_MESSAGE if no fault has touched a disk. Neither a start nor
// a slow or missing node damages data.
func (q *inquiry) blamesIntactData() bool {
	if q.code != kerr.CorruptMessage.Code || !q.traits.OwnCluster {
		return false
	}
	ofDisk := func(f *history.Fault) bool {
		return q.destroys(f) || chaos.Does(f.Kind, chaos.Failing, chaos.Straining, chaos.Rotting)
	}
	return !q.struck(q.since(0), ofDisk)
}

// misdirects is true for a code that no fault explains on an exact server. It is about a role that
// the request does not need, or calls the request invalid. Clients give up at such a code.
func (q *inquiry) misdirects() bool {
	if !q.traits.Exact || q.traits.OneAddress {
		return false
	}
	switch x := q.x; q.code {
	case kerr.NotCoordinator.Code, kerr.CoordinatorNotAvailable.Code, kerr.CoordinatorLoadInProgress.Code:
		return x.TransactionalID == "" && !x.Is(kmsg.FindCoordinator)
	case kerr.NotLeaderForPartition.Code, kerr.UnknownTopicOrPartition.Code:
		return x.Is(ofCoordinators...) || x.Is(ofController...)
	case kerr.NotController.Code:
		return true
	case kerr.InvalidRequest.Code: // InitProducerId may pass on the controller's
		return !x.Is(kmsg.InitProducerID) && q.Run.App == nil
	}
	return false
}

// readsOwnState is true for an item about which an exact broker asks no other node.
func (q *inquiry) readsOwnState() bool {
	reads := q.x.Is(kmsg.Metadata, kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch)
	return reads && q.it.Partition >= 0 && q.traits.Exact && q.traits.OwnCluster && !q.traits.OneAddress
}

// refusesUnusedTimeout is true if the server has checked the transaction timeout of a producer
// without a transactional id. No setting bounds that.
func (q *inquiry) refusesUnusedTimeout() bool {
	return q.code == kerr.InvalidTransactionTimeout.Code && q.x.Is(kmsg.InitProducerID) && q.x.TransactionalID == ""
}

// unlessSetting pleads a setting that can cause the code.
func (q *inquiry) unlessSetting(f finding) finding {
	if !f.lacking() || q.refusesUnusedTimeout() {
		return f
	}
	const namesInvalid = 8 // before that version, a record without a key is "corrupt" in a compacted topic
	code := q.code
	if code == kerr.CorruptMessage.Code && q.x.Is(kmsg.Produce) && q.x.Version < namesInvalid {
		code = kerr.InvalidRecord.Code
	}
	why := q.traits.SettingBehind(code, q.accepted[q.askedOf(q.it)])
	return f.given(why == "", doubt{judge.ExcuseSetting, why})
}

// askedOf is what requests have in common that the same settings apply to.
func (q *inquiry) askedOf(it *traffic.Item) streakKey {
	return streakKey{request: q.x.Request, of: cmp.Or(q.x.Group, it.Topic, q.x.TransactionalID, it.Key)}
}

func (q *inquiry) noteAccepted() {
	q.accepted[q.askedOf(wholeResponse)] = true
	for i := range q.x.Items {
		q.accepted[q.askedOf(&q.x.Items[i])] = true
	}
}

func (q *inquiry) exception() finding {
	// In Kafka, a request may meet the deletion or the compaction of its topic.
	untouched := q.it.Topic == "" || !q.beingChanged(q.it.Topic)
	f := lacks("no request of Soak's can cause that").given(q.traits.NodeEvents || untouched, changedTopic)
	undisturbed := judge.Inside(q.unbroken, q.during()) && !q.starved(q.during())
	return q.unlessDisturbed(f, undisturbed || q.givesUpUnharmed())
}

// givesUpUnharmed is true for an error that clients do not retry, if no fault was near that can
// excuse it. The controller's requests depend on a node that is not known.
func (q *inquiry) givesUpUnharmed() bool {
	if clientharm.Transient(q.code) || q.x.Is(ofController...) || q.faultsMissing {
		return false
	}
	return !q.MayFailClients(q.x.Node, q.during()) && !q.starved(q.during()) // errors-quiet judges the rest
}

func (q *inquiry) negotiating() finding {
	q.negotiations++
	return found
}

func (q *inquiry) forbidden() finding {
	if judge.IsCoordinatorLog(q.it.Topic) {
		return found
	}
	return lacks("Soak has set no ACL and no quota")
}

func (q *inquiry) beyondLimits() finding {
	if q.refusesUnusedTimeout() {
		return lacks("a producer without a transactional id has no transaction timeout")
	}
	_, _, m := q.asker()
	// A member that was admitted, or an id that was served, has shown that its requests are in order.
	served := m != nil && m.generation > 0 && !q.x.Is(kmsg.OffsetCommit, kmsg.TxnOffsetCommit)
	if q.x.Is(kmsg.InitProducerID) {
		t := q.idOf(q.x.TransactionalID)
		served = len(t.epochs) > 0 && t.shortestTimeout == t.longestTimeout
	}
	if !served {
		return untold
	}
	return q.unlessSetting(lacks("it had accepted the same client before")).given(q.traits.NodeEvents, serversDiffer)
}
