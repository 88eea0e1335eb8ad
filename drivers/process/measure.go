package process

import (
	"soak/chaos"
	"soak/drivers/meter"
	"soak/history"
)

// measure reports what one boot of a profile's node uses, from its start to its end.
func (c *cluster) measure(n *node, p *process, clientPort int) {
	ctx, cancel := chaos.Until(c.open, p.ended)
	defer cancel()
	boot, err := n.collector.WaitBoot(ctx, p.boot)
	if err != nil {
		return
	}
	err = meter.Watch(ctx, p.ident.PID, clientPort, n.data, func(m history.NodeMetric) {
		m.Node, m.Boot, m.HeapLogged = n.id, boot, n.collector.Heap()
		c.cfg.Sink.Stats(m)
	})
	c.unmeasured.Explain(ctx, err, c.logf)
}
