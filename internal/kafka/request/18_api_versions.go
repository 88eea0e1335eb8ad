package request

import "github.com/twmb/franz-go/pkg/kmsg"

// APIVersions asks a broker which requests it serves, in which versions. A broker that lacks this
// request's own version responds in version 0, with UNSUPPORTED_VERSION.
//
// Version 3 names the client's software, which must not be empty (KIP-511), and returns feature
// levels (KIP-584). Version 5 may name the cluster and the broker that it expects (KIP-1242).
func APIVersions(version int16) *kmsg.ApiVersionsRequest {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version = version
	req.ClientSoftwareName, req.ClientSoftwareVersion = "soak", "1"
	return req
}

// SupportedFeatures returns the highest level of each feature that the broker could run.
func SupportedFeatures(resp *kmsg.ApiVersionsResponse) map[string]int16 {
	levels := map[string]int16{}
	for _, f := range resp.SupportedFeatures {
		levels[f.Name] = f.MaxVersion
	}
	return levels
}

// FinalizedFeatures returns the level of each feature that is in force in the cluster. The levels
// are valid only if the response's FinalizedFeaturesEpoch is not negative.
func FinalizedFeatures(resp *kmsg.ApiVersionsResponse) map[string]int16 {
	levels := map[string]int16{}
	for _, f := range resp.FinalizedFeatures {
		levels[f.Name] = f.MaxVersionLevel
	}
	return levels
}
