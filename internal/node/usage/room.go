package usage

import "github.com/shirou/gopsutil/v4/disk"

// Room is how many bytes an ordinary user can still write to the disk that a folder is on.
func Room(dir string) (int64, error) {
	u, err := disk.Usage(dir)
	if err != nil {
		return 0, err
	}
	return int64(u.Free), nil
}
