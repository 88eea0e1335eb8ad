// Package client is the Kafka client of the workloads that send single requests. It runs on real
// and on simulated clusters, so it must have no clock and no goroutine. It must not judge.
//
// A [Router] finds leaders and coordinators, and retries. It sends through a [Transport], and a
// [Policy] says how it chooses nodes, versions and timeouts.
//
// A [Client] is a lane with a Router. Its policy makes requests as varied as those of real
// clients: each gets a random version, and any node. The lanes of a workload form a [Team]:
//
//	team := &client.Team{Site: site, Patience: 5 * time.Second}
//	watcher := team.Lane("watcher", func(c *client.Client) {
//		leader := client.NewLeader("orders", 0)
//		for c.Rest(time.Second) {
//			if c.FindLeader(leader) {
//				end, err := c.ListOffset(leader.Node, leader.TopicPartition, request.Latest)
//				leader.Known = err == nil
//			}
//		}
//	})
//
// The simulated consumers and producers of package actor have a Router with another policy.
//
// The hashes of simulated runs depend on the order of requests and of random numbers here.
package client
