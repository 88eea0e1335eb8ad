package servers

// ExtraName is a key below extras in a profile.
type ExtraName string

// The extras.
const (
	ExtraTiered    ExtraName = "tiered"     // a remote store, for runs with a tiered topic
	ExtraLogDir    ExtraName = "log_dir"    // a second log directory, for the fault LogDirFailure
	ExtraOldLevels ExtraName = "old_levels" // for the fault RaiseFeatures in a run without an upgrade
	ExtraFamilies  ExtraName = "families"   // switches features on, for a trial of request families

	// ExtraDynamicQuorum is for a user's cluster that keeps its voters in the metadata log.
	ExtraDynamicQuorum ExtraName = "dynamic_quorum"
	// ExtraShareLevel switches share groups on beside ExtraOldLevels.
	ExtraShareLevel ExtraName = "share_level"
)

// Extra is a part of a profile that would change the runs that have no use for it.
type Extra struct {
	Since    string            // the server's first release that has it, as "3.9"; "": any
	Settings map[string]string // for Settings.File; the values are templates
	Prepare  []string          // more arguments for the last command of Profile.Prepare
	// Dir is the second log directory, in the data folder. Disk is what that adds to Profile.Disk.
	Dir  string
	Disk Disk
}

// FilesFolder is where a container has the profile's files and plugins.
const FilesFolder = "/etc/soak"
