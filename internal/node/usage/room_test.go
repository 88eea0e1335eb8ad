//go:build linux || darwin

package usage

import "testing"

func TestRoom(t *testing.T) {
	if free, err := Room(t.TempDir()); err != nil || free <= 0 {
		t.Errorf("%d bytes, %v", free, err)
	}
	if _, err := Room("/no/such/folder"); err == nil {
		t.Error("a folder that is not there has room")
	}
}
