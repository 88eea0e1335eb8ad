// Package pods has campaigns and gates done in the pods of a Kubernetes Job. It has both ends of
// each: what a pod does, and how its results become the same journal and run folders as on one
// machine. The command line calls it for --on kubernetes, and in the pods.
//
//	c, err := pods.NewCampaign(options, seedsPerPod, podOptions)
//	session, err := c.Open(ctx)
//	tally, missing, err := c.Run(ctx, session)
//	session.Close()
//
// Files: session.go (reaching the cluster), campaign.go and gate.go
// (their units of work), gatespec.go (a gate in a pod), gatecheck.go (its images), server.go (what
// a pod needs to start a real server), servercampaign.go (campaigns on one), hunt.go,
// records.go (runs on their way back), pod.go (Serve).
package pods
