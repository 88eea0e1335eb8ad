// Package client is the Kafka client of the workloads that send single requests. It runs on real
// and on simulated clusters, so it must have no clock and no goroutine. It must not judge.
//
// A [Client] is a lane with a router.Router. It makes requests as varied as those of real
// clients: each gets a random version, and any node. The lanes of a workload form a [Team]:
//
//	team := &client.Team{Site: site, Patience: 5 * time.Second}
//	watcher := team.Lane("watcher", func(c *client.Client) {
//		leader := router.NewLeader("orders", 0)
//		for c.Rest(time.Second) {
//			if c.FindLeader(leader) {
//				end, err := c.ListOffset(leader.Node, leader.TopicPartition, request.Latest)
//				leader.Known = err == nil
//			}
//		}
//	})
package client
