// Package jobs has numbered units of work done in the pods of Indexed Jobs, one unit a pod, and
// brings their results back. It knows nothing of what the work is: campaign/pods does.
//
//	s := jobs.New(work, options, namespace)
//	err := s.Open(ctx, client)        // finds the Jobs of an earlier command
//	err = s.Do(ctx, units, collector) // creates a Job, and follows it
//	s.Close()                         // removes the Jobs
//
// A pod calls Serve. Its results travel through its log, so no bucket or volume is needed. A file
// that is too large for a log waits in the pod until kubectl exec fetches it.
//
// Logs can vanish, so a pod that found something also ends with an exit code that fails its index.
// Kubernetes never retries that index, and the Job's status remembers it. If such a result is lost,
// the unit is repeated only if it must come out the same. Otherwise it is missing.
//
// Files: manifest.go (the Job), host.go (pods of a server's image), session.go (Jobs of one work),
// watch.go (one Job), read.go (logs and files of its pods), objects.go (what Kubernetes says),
// frame.go (lines of a log), pod.go (Serve), memory.go (a pod's lack of it), build.go (which image
// fits).
package jobs
