package families

import (
	"context"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// voters removes the controllers from their quorum, and adds them again (KIP-853). A fact is the
// directory id of one voter.
func voters(s *Session) family {
	const withDirectories = 2
	keyOf := func(voter int32) string { return fmt.Sprint("voter ", voter) }
	ask := func(ctx context.Context, broker int32) (*kmsg.DescribeQuorumResponse, error) {
		resp, err := request.As[*kmsg.DescribeQuorumResponse](s.Send(ctx, broker, request.DescribeQuorum()))
		if err != nil {
			return nil, err
		}
		hasQuorum := len(resp.Topics) > 0 && len(resp.Topics[0].Partitions) > 0
		if !hasQuorum || resp.Version < withDirectories {
			return nil, fmt.Errorf("%w: DescribeQuorum names no directory of a voter", ErrNotOffered)
		}
		return resp, nil
	}
	var ids []int32
	directories := map[int32][16]byte{}
	listeners := map[int32][]kmsg.AddRaftVoterRequestListener{}
	open := func(ctx context.Context) error {
		resp, err := ask(ctx, s.Brokers()[0])
		if err != nil {
			return err
		}
		ids = nil
		for _, voter := range resp.Topics[0].Partitions[0].CurrentVoters {
			ids = append(ids, voter.ReplicaID)
			directories[voter.ReplicaID] = voter.ReplicaDirectoryID
		}
		if len(ids) < 2 || directories[ids[0]] == [16]byte{} {
			return fmt.Errorf("%w: the quorum is static, or has one voter", ErrNotOffered)
		}
		clear(listeners)
		for _, node := range resp.Nodes {
			for _, l := range node.Listeners {
				listeners[node.NodeID] = append(listeners[node.NodeID], kmsg.AddRaftVoterRequestListener(l))
			}
		}
		return nil
	}
	describe := func(ctx context.Context, broker int32) (facts, error) {
		resp, err := ask(ctx, broker)
		if err != nil {
			return nil, err
		}
		described := facts{}
		for _, voter := range resp.Topics[0].Partitions[0].CurrentVoters {
			described[keyOf(voter.ReplicaID)] = fmt.Sprintf("%x", voter.ReplicaDirectoryID)
		}
		return described, nil
	}
	added := func(req *kmsg.AddRaftVoterRequest) []effect {
		return []effect{{keyOf(req.VoterID), fmt.Sprintf("%x", req.VoterDirectoryID)}}
	}
	removed := func(req *kmsg.RemoveRaftVoterRequest) []effect { return []effect{{keyOf(req.VoterID), absent}} }
	add := row{key: kmsg.AddRaftVoter, effects: effectsOf(added)}
	return family{
		needs: kmsg.AddRaftVoter, open: open, describe: describe, movesController: true,
		roles: roles{
			"ClusterID":        oneOf(nil),
			"VoterID":          drawn(func(d *drawing) any { return pick(d.Rand, ids) }),
			"VoterDirectoryID": drawn(func(d *drawing) any { return directories[d.last["VoterID"].(int32)] }),
			// The leader connects to these.
			"Listeners": fixed(drawn(func(d *drawing) any { return listeners[d.last["VoterID"].(int32)] })),
			// An earlier response would promise nothing.
			"AckWhenCommitted": always(true),
		},
		rows: []row{add, add, {key: kmsg.RemoveRaftVoter, effects: effectsOf(removed)}},
	}
}

// features sends what must change nothing: updates that only validate, and the removal of nodes
// that do not exist.
func features(s *Session) family {
	const withValidation, withFeatures = 1, 3
	describe := func(ctx context.Context, broker int32) (facts, error) {
		resp, err := request.As[*kmsg.ApiVersionsResponse](s.Send(ctx, broker, request.APIVersions(withFeatures)))
		if err != nil {
			return nil, err
		}
		described := facts{}
		for name, level := range request.FinalizedFeatures(resp) {
			described["the level of "+name] = fmt.Sprint(level)
		}
		return described, nil
	}
	nobody := fixed(oneOf(-1, 9999, math.MaxInt32))
	return family{
		needs:    kmsg.UpdateFeatures,
		describe: describe,
		rows: []row{
			{key: kmsg.UpdateFeatures, oldest: withValidation, roles: roles{
				"ValidateOnly": always(true),
				"Feature": oneOf("metadata.version", "kraft.version", "transaction.version", "group.version",
					"share.version", "streams.version", "eligible.leader.replicas.version"),
				"MaxVersionLevel": oneOf(0, 1, 2, 20, 25),
				"UpgradeType":     oneOf(1, 2, 3),
			}},
			{key: kmsg.UnregisterBroker, roles: roles{"BrokerID": nobody}},
			{key: kmsg.UnregisterController, roles: roles{"ControllerID": nobody}},
			{key: kmsg.DescribeQuorum, roles: roles{"Topic": oneOf(request.MetadataTopic), "Partition": oneOf(0)}},
		},
	}
}
