package gen

import (
	"testing"

	"soak/history"
)

// A node that was down must find topics that were deleted and created again, and they must stay until
// their next turn (KAFKA-14616).
func TestWhatIsDeletedIsCreatedAgain(t *testing.T) {
	m, err := NewMetadata(MetadataConfig{Seed: 1, Nodes: 3, Rate: 1, Clients: 2, Names: 10, Replication: 3, Changes: true})
	if err != nil {
		t.Fatal(err)
	}
	gone, deletions := "", 0
	for now := int64(0); now < 400e9; {
		ops, wake := m.Next(now)
		for _, op := range ops {
			if gone != "" && gone != op.Meta.Name {
				t.Fatalf("%s stays deleted", gone)
			}
			if gone = ""; op.Meta.Kind == history.MetaDelete {
				gone = op.Meta.Name
				deletions++
			}
			op.Outcome = history.OK
			m.Done(now, op)
		}
		now = wake
	}
	if deletions < 100 {
		t.Errorf("%d deletions in 100 turns of a name", deletions)
	}
}

func TestTheLoadLooksAtATopicBeforeItDeletesIt(t *testing.T) {
	m, err := NewMetadata(MetadataConfig{Seed: 1, Nodes: 3, Rate: 1, Clients: 2, Names: 10, Replication: 3, Changes: true})
	if err != nil {
		t.Fatal(err)
	}
	var before history.MetaOp // the last of the turn before
	deletions := 0
	for now := int64(0); now < 400e9; {
		ops, wake := m.Next(now)
		for _, op := range ops {
			if op.Meta.Kind == history.MetaDelete {
				if deletions++; before.Name != op.Meta.Name || before.Kind != history.MetaCreate {
					t.Fatalf("%s is deleted after a %s of %s", op.Meta.Name, before.Kind, before.Name)
				}
			}
			m.Done(now, op)
		}
		before, now = *ops[len(ops)-1].Meta, wake
	}
	if deletions < 140 { // four in five operations of these turns
		t.Errorf("%d deletions in the time of 100 turns of a name", deletions)
	}
}
