package usage

// Held is what the kernel says that a process holds, with the processes that it started.
type Held struct {
	Memory      int64 // resident bytes
	Threads     int64
	Descriptors int64
	Mappings    int64 // of memory
	FileLimit   int64 // of the process with the most descriptors; 0: unknown

	// Parts of Descriptors.
	Files   int64 // open files that still have a name, each once
	Sockets int64

	// Parts of Sockets.
	ClientSockets int64 // established connections at the client port
	ClosedSockets int64 // TCP connections that one side has ended
}
