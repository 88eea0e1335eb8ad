package readback

import (
	"context"
	"errors"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// quorumFeature has level 0 in a static quorum of controllers, and 1 in a dynamic one.
const quorumFeature = "kraft.version"

// Ask returns a broker's settings. If the quorum should be dynamic, the level of kraft.version is
// one of them: no setting shows how the nodes were formatted.
func (e Expected) Ask(ctx context.Context, broker kmsg.Requestor, id int32) (map[string]Setting, error) {
	settings, err := Ask(ctx, broker, id)
	if err != nil || !e.DynamicQuorum {
		return settings, err
	}
	resp, err := request.APIVersions(0).RequestWith(ctx, broker)
	if err = request.Err(resp, err); err != nil {
		return nil, err
	}
	if resp.FinalizedFeaturesEpoch < 0 {
		return nil, errors.New("the answer lists no feature levels")
	}
	level := request.FinalizedFeatures(resp)[quorumFeature]
	settings[quorumFeature] = Setting{Value: strconv.Itoa(int(level))}
	return settings, nil
}

// ofQuorum finds a static quorum where a dynamic one was meant. Such a run has tested other raft
// code than the user's, so it cannot hold.
func (e Expected) ofQuorum(a Answer) []history.SettingDifference {
	if !e.DynamicQuorum || a.Settings[quorumFeature].Value != "0" {
		return nil
	}
	return []history.SettingDifference{{
		Kind:     history.SettingReplaced,
		Key:      quorumFeature,
		Wanted:   "1",
		Tested:   "0",
		Decisive: true,
	}}
}
