// Package cluster runs a real Kubernetes of one node, for tests and for trying Soak by hand.
//
//	func main() {
//		cluster.Serve()
//		c, err := cluster.Start(ctx, cluster.Options{})
//		if err != nil { … }
//		defer c.Stop()
//		out, err := c.Kubectl(ctx, "get", "nodes")
//	}
//
// The node has network, mount and pid namespaces of its own, and no route out. Only its API server
// can be reached, through a relay on 127.0.0.1. So a client is placed like a laptop, which cannot
// reach pods either.
//
// Three processes of the calling program take part. The caller holds the relays. The keeper waits
// for the caller's end, even by SIGKILL, and then removes everything. The node runs in the
// namespaces, starts Kubernetes' programs, and serves DNS.
//
// Missing says what it needs. Soak's own packages must not import it.
package cluster
