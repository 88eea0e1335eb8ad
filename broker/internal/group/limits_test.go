package group

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/journal"
	"soak/broker/internal/journal/journaltest"
)

func TestJoinsThatNoGroupTakes(t *testing.T) {
	long := strings.Repeat("n", maxName+1)
	type request = *kmsg.JoinGroupRequest
	for name, c := range map[string]struct {
		change func(request)
		want   int16
	}{
		"no group id":   {func(r request) { r.Group = "" }, errInvalidGroupID},
		"long group id": {func(r request) { r.Group = long }, errInvalidGroupID},
		"short session": {func(r request) { r.SessionTimeoutMillis = 99 }, errInvalidSessionTimeout},
		"long session":  {func(r request) { r.SessionTimeoutMillis = 1_800_001 }, errInvalidSessionTimeout},
		"no protocol":   {func(r request) { r.Protocols = nil }, errInconsistentProtocol},
		"protocols":     {func(r request) { r.Protocols = make([]kmsg.JoinGroupRequestProtocol, maxProtocols+1) }, errInvalidRequest},
		"long instance": {func(r request) { r.InstanceID = &long }, errInvalidRequest},
		"metadata":      {func(r request) { r.Protocols[0].Metadata = make([]byte, maxGroupMetadata) }, errGroupMaxSize},
		"unknown id":    {func(r request) { r.MemberID = "x" }, errUnknownMember},
	} {
		a := newWorld(t).dynamic()
		req := a.joinRequest()
		c.change(req)
		equal(t, name, a.joinWith(req).get().ErrorCode, c.want)
	}
}

// until repeats a request while it gets the code ok, and returns how often it did.
func until(t *testing.T, ok, refusal int16, request func(i int) int16) int {
	t.Helper()
	for i := range 100_000 {
		if code := request(i); code != ok {
			equal(t, "refusal", code, refusal)
			return i
		}
	}
	t.Fatal("never refused")
	return 0
}

func TestMembersAreLimited(t *testing.T) {
	w := newWorld(t)
	var last *client
	equal(t, "ids", until(t, errMemberIDRequired, errGroupMaxSize, func(int) int16 {
		c := w.dynamic()
		c.version = 4
		code := c.join().get().ErrorCode
		if code == errMemberIDRequired {
			last = c
		}
		return code
	}), maxGroupMembers)
	equal(t, "limits", fmt.Sprint(w.host.Limits), "[{members of a group 1000}]")
	equal(t, "who has an id", last.join().get().ErrorCode, errNone)

	w = newWorld(t)
	equal(t, "large members", until(t, errNone, errGroupMaxSize, func(i int) int16 {
		c := w.dynamic()
		c.group, c.metadata = fmt.Sprint(i), make([]byte, maxGroupMetadata-200)
		return c.join().get().ErrorCode
	}), maxMemberBytes/maxGroupMetadata)
}

func TestGroupsAreLimited(t *testing.T) {
	w := newWorld(t)
	equal(t, "groups", until(t, errNone, errInvalidCommitSize, func(i int) int16 {
		return (&client{w: w, group: fmt.Sprint(i), generation: -1}).commit(1)
	}), maxGroups)
	equal(t, "join", w.dynamic().join().get().ErrorCode, errGroupMaxSize)
	equal(t, "limits", fmt.Sprint(w.host.Limits), "[{groups of a coordinator 10000} {groups of a coordinator 10000}]")
	w.delete("0")
	equal(t, "join", w.dynamic().join().get().ErrorCode, errNone)
}

func TestAssignmentsAreLimited(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	w.joined(a)
	r := send(w, w.Sync, &kmsg.SyncGroupRequest{Group: "g", MemberID: a.id, Generation: a.generation,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: a.id, MemberAssignment: make([]byte, maxGroupAssignments+1)}}})
	equal(t, "sync", r.get().ErrorCode, errUnknownServer)
	equal(t, "limits", fmt.Sprint(w.host.Limits), "[{bytes of a group's assignments 1048576}]")
	w.wantGroup("PreparingRebalance", 1)
}

// The host panics at an Append that is too large. The longest name makes the largest deletions.
func TestOffsetsAreLimited(t *testing.T) {
	w := newWorld(t)
	a := &client{w: w, group: strings.Repeat("g", maxName), generation: -1}
	const each = 72 + maxName + 1
	commit := func(i int) int16 {
		req := a.commitRequest(1)
		req.Topics[0].Partitions[0].Partition = int32(i)
		return firstCode(send(w, w.Commit, req).get())
	}
	equal(t, "of a transaction", until(t, errNone, errInvalidCommitSize, func(i int) int16 {
		req := a.txnRequest(7, 1)
		req.Topics[0].Partitions[0].Partition = int32(i)
		return w.inTransaction(req, 1)
	}), maxCommitBytes/each)
	w.end(7, 1, true)
	equal(t, "of a group", until(t, errNone, errInvalidCommitSize, commit), maxGroupOffsetBytes/each)
	equal(t, "a full group still commits what it has", commit(0), errNone)
	equal(t, "delete", w.delete(a.group), errNone)

	req := a.commitRequest(1)
	req.Topics[0].Partitions = make([]kmsg.OffsetCommitRequestTopicPartition, maxCommitBytes/each+1)
	equal(t, "of a request", firstCode(send(w, w.Commit, req).get()), errInvalidCommitSize)

	equal(t, "of a coordinator", until(t, errNone, errInvalidCommitSize, func(i int) int16 {
		a.group = fmt.Sprintf("%0*d", maxName, i/1000)
		return commit(i)
	}), maxOffsetBytes/each)
	equal(t, "limits", fmt.Sprint(w.host.Limits), "[{bytes of a transaction's offsets 1048576} {bytes of a group's offsets 3145728} "+
		"{bytes of a request's offsets 1048576} {bytes of a coordinator's offsets 16777216}]")
	delete(w.topicIDs, "t")
	w.host.Advance(firstSweep + sweepInterval)
	equal(t, "groups after their topic is gone", len(w.groups), 0)
}

// someEntries has an entry of each kind.
func someEntries(t *testing.T) []journal.Entry {
	w := newWorld(t)
	a := w.static("a")
	w.stable(a)
	a.commit(1)
	w.inTransaction(a.txnRequest(7, 2), 1)
	return w.Checkpoint()
}

func TestDamagedEntriesAreRefused(t *testing.T) {
	entries := someEntries(t)
	refused := func(what string, entries ...journal.Entry) {
		if err := New(new(journaltest.Host), nil).Start(entries); !errors.Is(err, errDamaged) {
			t.Errorf("%s: %v", what, err)
		}
	}
	for i, e := range entries {
		for _, value := range [][]byte{e.Value[:len(e.Value)-1], append(e.Value, 0)} {
			refused(fmt.Sprintf("%q with %d bytes", e.Key, len(value)), append(entries[:i:i], journal.Entry{Key: e.Key, Value: value})...)
		}
	}
	refused("no group", entries[1:]...)
	refused("an unknown kind", journal.Entry{Key: []byte("Z"), Value: []byte{}})
}

// What Start takes, it can write and take again.
func FuzzStart(f *testing.F) {
	for i := range uint8(5) {
		f.Add(i, uint8(1), []byte{0xff})
	}
	f.Fuzz(func(t *testing.T, which, at uint8, patch []byte) {
		entries := someEntries(t)
		e := &entries[int(which)%len(entries)]
		e.Value = append(e.Value[:int(at)%len(e.Value)], patch...)
		c := New(new(journaltest.Host), nil)
		if c.Start(entries) != nil {
			return
		}
		if err := New(new(journaltest.Host), nil).Start(c.Checkpoint()); err != nil {
			t.Fatal(err)
		}
	})
}
