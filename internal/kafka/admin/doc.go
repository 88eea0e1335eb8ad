// Package admin holds the read-only requests that `soak inspect` and the guards of attached runs
// share, so that both read an answer in the same way. It changes nothing in a cluster.
//
//	quorum, err := admin.DescribeQuorum(ctx, client)
//	safe := err == nil && quorum.Spare() > 0
package admin

// The permissions that the requests need, as kafka-acls.sh names them.
const (
	DescribeTopics       = "Describe on all topics"
	DescribeCluster      = "Describe on the cluster"
	DescribeTopicConfigs = "DescribeConfigs on all topics"
)

// AllowEveryone opens each resource that has no ACL. The first ACL on it ends that for all users.
const AllowEveryone = "allow.everyone.if.no.acl.found"

// LocksOut goes with each advice to grant a permission on the cluster or on all names.
const LocksOut = "where " + AllowEveryone + " is true, an ACL on the cluster or on * locks other clients out"
