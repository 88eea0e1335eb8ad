package clientprotocol

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

func TestOnlyAFinalizedLevelOfTwoIsCurrent(t *testing.T) {
	level := func(name string, n int16) []kmsg.ApiVersionsResponseFinalizedFeature {
		return []kmsg.ApiVersionsResponseFinalizedFeature{{Name: name, MinVersionLevel: n, MaxVersionLevel: n}}
	}
	const name = "transaction.version"
	for why, c := range map[string]struct {
		answer kmsg.ApiVersionsResponse
		want   bool
	}{
		"level 2":         {kmsg.ApiVersionsResponse{FinalizedFeatures: level(name, 2)}, true},
		"level 1":         {kmsg.ApiVersionsResponse{FinalizedFeatures: level(name, 1)}, false},
		"only supported":  {kmsg.ApiVersionsResponse{SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{{Name: name, MaxVersion: 2}}}, false},
		"another feature": {kmsg.ApiVersionsResponse{FinalizedFeatures: level("metadata.version", 27)}, false},
		"not yet known":   {kmsg.ApiVersionsResponse{FinalizedFeaturesEpoch: -1, FinalizedFeatures: level(name, 2)}, false},
	} {
		if got := CurrentFinalized(&c.answer); got != c.want {
			t.Errorf("%s: %t", why, got)
		}
	}
}

func TestEndTxnLikeLiftsNoLimit(t *testing.T) {
	newest := func(c *kgo.Client, key kmsg.Key) int16 {
		v, _ := c.OptValue(kgo.MaxVersions).(*kversion.Versions).LookupMaxKeyVersion(int16(key))
		return v
	}
	client := func(options ...kgo.Opt) *kgo.Client {
		c, err := kgo.NewClient(append(options, kgo.DisableClientMetrics())...) // it connects to nothing
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	for _, c := range []struct {
		release string
		current bool
		want    int16
	}{{"4.0", true, 5}, {"4.0", false, 4}, {"", false, 4}, {"3.9", true, 4}, {"2.8", false, 3}} {
		first := client(Options(c.release)...)
		before := newest(first, kmsg.EndTxn)
		second := client(EndTxnLike(first, c.current))
		if got := newest(second, kmsg.EndTxn); got != c.want {
			t.Errorf("%+v: EndTxn v%d", c, got)
		}
		if newest(first, kmsg.EndTxn) != before || newest(first, kmsg.Metadata) != newest(second, kmsg.Metadata) {
			t.Errorf("%+v: another limit has changed", c)
		}
	}
}
