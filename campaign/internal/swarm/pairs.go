package swarm

import (
	"cmp"
	"slices"

	"soak/workloads/catalogue"
	"soak/workloads/gen"
)

// Many bugs need one workload on one kind of cluster. Independent draws leave such pairs out for
// hundreds of seeds, so each seed takes the pairs that its predecessors have met least (a covering
// array, as in Cohen et al., "The AETG System", 1997). The choice does not depend on the server.

const (
	// seedsPerArray is after how many seeds the array begins anew, in another order.
	seedsPerArray = 60
	// workloadsPerSeed lets four seeds have all workloads.
	workloadsPerSeed = 6
	// candidatesPerSeed is how many drawn shapes compete for a seed.
	candidatesPerSeed = 12
	// metadataWorkload has a field of its own in a scenario, so the catalogue does not draw it.
	metadataWorkload = "metadata"
)

// shapeWithLoad is what a seed should have. A server leaves out what it lacks.
type shapeWithLoad struct {
	clusterShape
	workloads []string
}

// workloadPair is a workload with one value of a shape.
type workloadPair struct {
	workload string
	shapeValue
}

// pairCounts says how many seeds have had each pair.
type pairCounts map[workloadPair]int

// shapeWithLoadOf repeats the choices of the seeds before this one. Seeds begin at 1.
func shapeWithLoadOf(seed uint64) shapeWithLoad {
	array, position := (seed-1)/seedsPerArray, int((seed-1)%seedsPerArray)
	r := gen.Stream(array, "array")
	names, met := drawnWorkloads(), pairCounts{}
	var chosen shapeWithLoad
	for i := range position + 1 {
		replicas := mostReplicas - i%mostReplicas
		chosen = met.best(r, replicas, names)
		met.add(chosen)
	}
	return chosen
}

func drawnWorkloads() []string {
	names := []string{metadataWorkload}
	for _, k := range catalogue.Kinds() {
		if k.DrawReal.OneIn > 0 {
			names = append(names, k.Name)
		}
	}
	return names
}

func (met pairCounts) best(r *gen.Rand, replicas int, names []string) (best shapeWithLoad) {
	highest := -1.0
	for range candidatesPerSeed {
		c, worth := met.withWorkloads(drawShape(r, replicas), gen.Some(r, len(names), names))
		if worth > highest {
			best, highest = c, worth
		}
	}
	return best
}

// withWorkloads gives a shape those that it is most worth testing with, one after the other. Their
// order breaks ties. A large cluster counts less, as it slows the machine down.
func (met pairCounts) withWorkloads(s clusterShape, names []string) (c shapeWithLoad, worth float64) {
	const costOfProcess = 0.5
	c, worths := shapeWithLoad{clusterShape: s}, map[string]float64{}
	meet := func(values ...shapeValue) {
		for _, name := range names {
			for _, value := range values {
				worths[name] += met.worthOf(workloadPair{name, value})
			}
		}
	}
	meet(s.values()...)
	for len(c.workloads) < workloadsPerSeed && len(names) > 0 {
		next := slices.MaxFunc(names, func(a, b string) int { return cmp.Compare(worths[a], worths[b]) })
		c.workloads, worth = append(c.workloads, next), worth+worths[next]
		names = slices.DeleteFunc(names, func(name string) bool { return name == next })
		meet(besideWorkload(next))
	}
	return c, worth - costOfProcess*float64(s.nodes+s.controllers)
}

// besideWorkload treats another workload as a value, so that the same ones do not always meet.
func besideWorkload(name string) shapeValue { return shapeValue{"workload", name} }

// worthOf lets a new number of replicas outweigh all else, as an hour may have only twelve seeds.
func (met pairCounts) worthOf(p workloadPair) float64 {
	const ofNewReplicas = 100
	if p.dimension == replicasDimension && met[p] == 0 {
		return ofNewReplicas
	}
	times := float64(1 + met[p])
	return 1 / (times * times)
}

func (met pairCounts) add(c shapeWithLoad) {
	values := c.values()
	for _, name := range c.workloads {
		values = append(values, besideWorkload(name))
	}
	for _, name := range c.workloads {
		for _, value := range values {
			met[workloadPair{name, value}]++
		}
	}
}
