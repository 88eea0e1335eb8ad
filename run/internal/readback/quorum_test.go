package readback

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// withFeatures is a broker that also reports its feature levels.
type withFeatures struct {
	broker
	versions kmsg.ApiVersionsResponse
}

func (b withFeatures) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if req.Key() == kmsg.ApiVersions.Int16() {
		return &b.versions, nil
	}
	return b.broker.Request(ctx, req)
}

func TestARunHoldsOnlyOnTheDynamicQuorumThatWasMeant(t *testing.T) {
	dynamic := []kmsg.ApiVersionsResponseFinalizedFeature{{Name: quorumFeature, MaxVersionLevel: 1}}
	for name, c := range map[string]struct {
		versions kmsg.ApiVersionsResponse
		level    string
	}{
		"dynamic": {kmsg.ApiVersionsResponse{FinalizedFeatures: dynamic}, "1"},
		"static":  {kmsg.ApiVersionsResponse{}, "0"},
		"unknown": {kmsg.ApiVersionsResponse{FinalizedFeaturesEpoch: -1, FinalizedFeatures: dynamic}, ""},
	} {
		e := expecting(map[string]string{})
		e.DynamicQuorum = true
		var a Answer
		a.Settings, a.Err = e.Ask(t.Context(), withFeatures{versions: c.versions}, 1)
		found := e.Compare([]Answer{a})
		decisive := len(found) > 0 && found[0].Decisive
		if level := e.Effective(a)[quorumFeature]; level != c.level || decisive != (c.level != "1") {
			t.Errorf("%s: level %q, differences %v", name, level, found)
		}
	}
}
