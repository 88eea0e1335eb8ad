package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ApiVersions lists the requests that a broker serves, with their versions. A broker that does not
// know the request's own version responds in v0, with UNSUPPORTED_VERSION.
//
//   - v3: the client names its software (KIP-511), and the response has feature levels (KIP-584).
//   - v5: the client may name the cluster and the broker that it expects (KIP-1242).

// APIVersions builds a request that Kafka accepts in any version. Kafka refuses an empty software
// name.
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
