package disk

import (
	"errors"
	"fmt"

	"soak/broker/bugs"
	"soak/broker/internal/stored"
)

// Hint says what a person can do about an error of this package or of the logs; "" where nothing special is known.
func Hint(err error) string {
	var h interface {
		error
		Hint() string
	}
	if errors.As(err, &h) {
		return h.Hint()
	}
	return ""
}

// Planted is the planted bug that made Open refuse the directory, false if none did.
func Planted(err error) (bugs.Bug, bool) {
	var d *stored.DamageError
	return bugs.TornTailFatal, errors.As(err, &d) && d.Torn
}

// LockedError says that the data directory is open elsewhere.
type LockedError struct{ Dir string }

func (e *LockedError) Error() string {
	return fmt.Sprintf("data directory %s is in use by another broker", e.Dir)
}

// Hint says what a person can do.
func (e *LockedError) Hint() string {
	return "stop the broker that runs there, or give this one another data directory"
}

// MembersError says that the data directory belongs to a cluster of other members.
type MembersError struct {
	Dir        string
	Have, Want []int32 // in the directory, and as configured
}

func (e *MembersError) Error() string {
	return fmt.Sprintf("%s belongs to a cluster of nodes %v, and this node is to be one of %v", e.Dir, e.Have, e.Want)
}

// Hint says what a person can do.
func (e *MembersError) Hint() string {
	return "give all members by --peers; changing the members of a cluster is not in this version"
}
