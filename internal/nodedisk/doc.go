// Package nodedisk takes data from the folder of a node that is down: all of it, or what its server
// has not synced. It needs nothing of the server. The process driver calls it directly, and the
// docker driver through the command "disk" in a container.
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
package nodedisk
