package admin

import (
	"strings"

	"soak/history"
)

// byRequest judges the addresses of DescribeCluster apart from those of Metadata. Some proxies
// rewrite only the responses by which clients connect.
func (c *adminState) byRequest(o *object, p *history.AdminOp, f history.AdminFact) history.AdminFact {
	if p.Request != "DescribeCluster" || !strings.HasPrefix(f.Property, "address of ") || c.Traits().Exact {
		return f
	}
	if r := o.register(f.Property); r.by != nil && r.value != f.Value {
		c.Differ("DescribeCluster has other addresses than Metadata")
	}
	f.Property = "described " + f.Property
	return f
}
