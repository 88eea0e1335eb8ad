package clientprotocol

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// OlderEndTxn is the newest version of EndTxn in the older transaction protocol.
const OlderEndTxn = 4

// CurrentFinalized reports whether a broker says that its cluster has transaction.version=2.
//
// Only then may a client send EndTxn 5, TxnOffsetCommit 5 or a transactional Produce 12. Kafka 4
// offers these at any level, and below 2 an EndTxn 5 can hang its transaction. franz-go minds that
// in its own transactions, but not in requests that it is given.
func CurrentFinalized(r *kmsg.ApiVersionsResponse) bool {
	return r.FinalizedFeaturesEpoch >= 0 && slices.ContainsFunc(r.FinalizedFeatures, func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
		return f.Name == "transaction.version" && f.MaxVersionLevel >= 2
	})
}

// EndTxnLike limits a new client as another one is limited. Unless current is set, it also keeps
// its EndTxn in the older protocol.
func EndTxnLike(other *kgo.Client, current bool) kgo.Opt {
	if current {
		return limitLike(other, kmsg.EndTxn, math.MaxInt16)
	}
	return limitLike(other, kmsg.EndTxn, OlderEndTxn)
}

// TxnOffsetsLike is EndTxnLike for TxnOffsetCommit. The new client names topics in it.
func TxnOffsetsLike(other *kgo.Client, current bool) kgo.Opt {
	const older = 4
	if current {
		return limitLike(other, kmsg.TxnOffsetCommit, lastByName[kmsg.TxnOffsetCommit])
	}
	return limitLike(other, kmsg.TxnOffsetCommit, older)
}

// limitLike is the limit of another client, with one request kept to a version.
func limitLike(other *kgo.Client, request kmsg.Key, version int16) kgo.Opt {
	old, _ := other.OptValue(kgo.MaxVersions).(*kversion.Versions)
	if old == nil {
		old = kversion.Stable()
	}
	limit := new(kversion.Versions)
	old.EachMaxKeyVersion(func(key, newest int16) {
		if key == int16(request) {
			newest = min(newest, version)
		}
		limit.SetMaxKeyVersion(key, newest)
	})
	return kgo.MaxVersions(limit)
}
