package runloop

// holdClock keeps the scenario's clock at the end of the phase steady while a workload makes a
// lengthy preparation. Otherwise all faults would be due at once afterwards, or the run be over.
func (l *Loop) holdClock() {
	if !l.preparing || !l.lengthy || l.loadFrom == 0 {
		return
	}
	steady := int64(l.s.Steady) * int64(l.s.ElectionInterval)
	if l.now-steady > l.loadFrom { // the full load would find nothing here, and slow the preparation
		l.run.Load.Ease(true)
	}
	l.loadFrom = max(l.loadFrom, l.now-steady)
	l.counted = min(l.counted, l.s.Steady)
}
