package inspect

import (
	"slices"
	"strings"

	"soak/internal/kafka/admin"
)

// aclWarning warns if brokers may be open to everyone, or if the report asks for a permission.
// Kafka lists the setting only if a broker's file has it, and hides its value.
func (c *cluster) aclWarning(gaps []Gap) string {
	const see = " (docs/your-cluster.md)."
	for _, of := range c.defaults {
		if value, set := of[admin.AllowEveryone]; set && !strings.EqualFold(value, "false") {
			return "The brokers set " + admin.AllowEveryone + ". If it is true, an ACL on the cluster or on * locks other clients out, " +
				"and Soak cannot notice topics that their own ACLs hide" + see
		}
	}
	if slices.ContainsFunc(gaps, func(g Gap) bool { return g.Needs != "" }) {
		return "Check before you grant a permission: " + admin.LocksOut + see
	}
	return ""
}
