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
// WatchWithUndo is for a server that promises to sync, and notes no lengths. Before each call, it
// writes to a journal what the call will replace (record_linux.go). A sync drops what it covers
// (unsynced.go). A Job with an Outcome asks the model of package vfs which of the rest survives,
// and undoes the others (undo_linux.go).
//
// No content or name outside the given folders is ever changed, wherever links in them lead.
//
// # Limits
//
// Node.js is refused an io_uring, and does without.
// Nothing is taken from a server that uses io_uring or asynchronous I/O. Without a journal, that
// also goes for O_SYNC, O_DSYNC, RWF_SYNC, sync, syncfs and openat2; and in a container, what a
// node finds at its start counts as synced. Syncs by other programs, and a mount with the option
// sync, are not seen.
//
// Of writes through mmap, only appends to the zeros at a file's end can be lost. A move out of the
// data folder is never undone.
//
// No order meets a write through mmap, io_uring or asynchronous I/O (reach.go). Without a journal,
// none meets a plain write of exactly eight bytes either. A signal without SA_RESTART can make a
// watched call fail with EINTR, until the watch has received it.
package nodedisk
