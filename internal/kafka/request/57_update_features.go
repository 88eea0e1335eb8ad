package request

import "github.com/twmb/franz-go/pkg/kmsg"

// UpdateFeatures changes the level of a feature, such as metadata.version, in the whole cluster
// (KIP-584). It is for the controller.
//
//   - v1: the request says whether it is an upgrade or a downgrade (KIP-778).
//   - v2: the response has one error code, instead of one for each feature.

// UpdateFeatures raises one feature to a level.
func UpdateFeatures(timeoutMillis int32, feature string, level int16) *kmsg.UpdateFeaturesRequest {
	const upgrade = 1
	return &kmsg.UpdateFeaturesRequest{
		TimeoutMillis: timeoutMillis,
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: feature, MaxVersionLevel: level, UpgradeType: upgrade},
		},
	}
}
