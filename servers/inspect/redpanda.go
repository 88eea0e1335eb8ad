package inspect

// adaptToRedpanda drops the settings that Redpanda ignores, and names what its answers hide.
func (l *looker) adaptToRedpanda() {
	ignore := func(s settings) {
		delete(s, minISR)
		delete(s, unclean)
	}
	for _, s := range l.c.defaults {
		ignore(s)
	}
	for _, t := range l.c.topics {
		ignore(t.settings)
	}
	l.gap("lagging replicas and missing leaders on brokers that are up",
		"Redpanda lists every replica as in sync, and the former leader when there is none; rpk cluster health shows them", "")
}
