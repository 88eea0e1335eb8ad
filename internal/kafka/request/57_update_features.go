package request

import "github.com/twmb/franz-go/pkg/kmsg"

// UpdateFeatures asks the controller to raise the level of a feature, such as metadata.version, in
// the whole cluster (KIP-584).
//
// Version 1 says whether it is an upgrade or a downgrade (KIP-778). Version 2 returns one error
// code, instead of one for each feature.
func UpdateFeatures(timeoutMillis int32, feature string, level int16) *kmsg.UpdateFeaturesRequest {
	const upgrade = 1
	return &kmsg.UpdateFeaturesRequest{
		TimeoutMillis: timeoutMillis,
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: feature, MaxVersionLevel: level, UpgradeType: upgrade},
		},
	}
}
