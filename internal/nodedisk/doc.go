// Package nodedisk takes data from the folder of a node that is down: all of it, what its server
// has not synced, or one bit. It needs nothing of the server. The process driver calls it directly,
// and the docker driver through the command "disk" in a container.
//
//	err := nodedisk.Watch(dir) // on the thread that then starts the server
//	…                          // the server runs, and is killed
//	tails, err := nodedisk.CutTails(dir, []string{"log/*/*.log"}, nil, seed)
//
// Watch sees each call by which the server syncs a file, and notes the file's length then in an
// extended attribute. So the bytes behind that length are those that no sync has covered. The
// kernel's list of dirty pages cannot tell that: the end of any container syncs the whole disk.
//
// Nothing outside the given folder is ever changed, wherever links in it lead.
//
// # Limits
//
// A seccomp filter reports fsync, fdatasync and msync. Nothing is taken from a server that uses
// O_SYNC, O_DSYNC, RWF_SYNC, sync, syncfs, openat2, io_uring or asynchronous I/O. Syncs by other
// programs, and a mount with the option sync, are not seen. In a container, what a node finds at
// its start counts as synced.
//
// Only the newest file of each log is cut. Indexes, checkpoints, names and bytes that were
// overwritten in place stay. A preallocated file keeps its size, and gets zeros for what it loses.
package nodedisk
