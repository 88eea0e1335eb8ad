// Package nodedisk takes data from the folder of a node that is down: all of it, what its server
// has not synced, or one bit. It also makes the calls of a running server on that folder fail or
// wait. It needs nothing of the server. The process driver calls it directly, and the docker driver
// through the command "disk" in a container.
//
//	err := nodedisk.Watch(dir) // on the thread that then starts the server
//	…                          // the server runs, and is killed
//	tails, err := nodedisk.CutTails(dir, []string{"log/*/*.log"}, nil, seed)
//
// Watch sees each call by which the server syncs a file, and notes the file's length then in an
// extended attribute. So the bytes behind that length are those that no sync has covered. The
// kernel's list of dirty pages cannot tell that: the end of any container syncs the whole disk.
//
// WatchCalls also sees the calls that change files (points.go), and follows the orders of a Control
// over a connection (orders.go). All orders end with that connection, so no fault outlives Soak.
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
// After a power loss, a file has its synced length and a part of the rest, or zeros for that part.
// Names, and bytes that were overwritten in place, stay as they were written.
//
// No order meets a write through mmap, io_uring or asynchronous I/O, a file that openat2 creates,
// or a plain write of exactly eight bytes. A signal without SA_RESTART can make a watched call
// fail with EINTR, until the watch has received it.
package nodedisk
