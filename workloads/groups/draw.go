package groups

import (
	"time"

	"soak/workloads/gen"
	"soak/workloads/workload"
)

func drawSimulated(r *gen.Rand, _ workload.Sketch) workload.Settings {
	from := []flavour{flavourEager, flavourCooperative, flavourStatic}
	first := r.Intn(len(from))
	s := &settings{
		Flavours: []flavour{from[first]}, Topics: 1, Members: r.Between(2, 3),
		ChangeEvery: gen.Pick(r, 0, 2*time.Second, 2*time.Second, 5*time.Second),
		Session:     gen.Pick(r, 2*time.Second, 3*time.Second, 6*time.Second),
	}
	if r.OneIn(4) {
		s.Flavours = append(s.Flavours, from[(first+1)%len(from)])
	}
	return s
}

// drawReal always has a classic group: an older release leaves kip-848 out.
func drawReal(r *gen.Rand, _ workload.Sketch) workload.Settings {
	classic, count := []flavour{flavourKafkaGo, flavourEager, flavourCooperative, flavourStatic}, r.Between(1, 2)
	s := &settings{Topics: r.Between(1, 2)}
	for _, i := range r.Perm(len(classic))[:count] {
		s.Flavours = append(s.Flavours, classic[i])
	}
	s.Members = gen.Pick(r, 2, 3, 3, 8/count)
	s.ChangeEvery = gen.Pick(r, 0, 3*time.Second, 5*time.Second, 10*time.Second)
	s.Session = gen.Pick(r, 3*time.Second, 6*time.Second)
	if r.OneIn(2) {
		s.Flavours = append(s.Flavours, flavourKIP848)
	}
	return s
}
