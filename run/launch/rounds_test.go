package launch

import (
	"io/fs"
	"strings"
	"testing"
)

func TestANightNeedsRoomForItsResultsAndItsNodes(t *testing.T) {
	for want, free := range map[string]map[string]int64{
		"":                           {"/home": 600, "/data": 700},
		"512 MiB in /home/me/result": {"/home": 500, "/data": 700},
		"612 MiB in /data":           {"/home": 600, "/data": 600},
	} {
		err := checkRoom(func(dir string) (int64, error) {
			if mib, exists := free[dir]; exists {
				return mib << 20, nil
			}
			return 0, fs.ErrNotExist
		}, "/home/me/results", "/data", 100<<20)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("with %v: %v", free, err)
		}
	}
}
