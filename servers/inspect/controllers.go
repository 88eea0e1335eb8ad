package inspect

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/admin"
	"soak/internal/kafka/request"
	"soak/internal/text/english"
)

const roles = "process.roles"

const controllerFiles = "the settings file of each controller"

// unmadeTopic has the prefix for which Soak's user usually has all rights.
const unmadeTopic = "soak-inspect-never-created"

// separate lists those of the nodes that are no brokers.
func (c *cluster) separate(nodes []int32) []int32 {
	away := c.away()
	return slices.DeleteFunc(slices.Clone(nodes), func(id int32) bool {
		return slices.ContainsFunc(c.brokers, func(b Broker) bool { return b.ID == id }) || slices.Contains(away, id)
	})
}

// askController learns the defaults of a dedicated controller, which answers no client. It tells
// what it would make of a topic that is only validated.
func (l *looker) askController(ctx context.Context) {
	if l.c.quorum == nil || len(l.c.separate([]int32{l.c.quorum.Leader})) == 0 {
		return
	}
	const tellsSince = 5
	for _, b := range l.c.brokers {
		if newest, _ := l.Version(b.ID, kmsg.CreateTopics); newest < tellsSince {
			return
		}
	}
	answers, _ := admin.Validate(ctx, l.anyBroker(), request.NewTopic(unmadeTopic, 1, -1))
	if a := answers[unmadeTopic]; a.ErrorCode == 0 && a.ReplicationFactor > 0 {
		l.c.controller = settings{newReplicas: strconv.Itoa(int(a.ReplicationFactor)), unclean: admin.Validated(a)[unclean]}
	}
}

// separateControllers notes controllers that are no brokers. They have settings files of their own,
// which clients cannot read.
func (l *looker) separateControllers() {
	apart := l.c.separate(l.c.quorum.Voters)
	why := "controllers answer no clients, and their values of " + unclean + " and " + newReplicas + " count"
	if l.c.controller != nil {
		apart = slices.DeleteFunc(apart, func(id int32) bool { return id == l.c.quorum.Leader })
		why = "only the active controller tells its values of " + unclean + " and " + newReplicas
	}
	if len(apart) > 0 {
		l.gap(controllerFiles+" ("+english.List(apart)+")", why, "")
	}
}

// observing lists the controllers that follow the quorum, and have no vote.
func (c *cluster) observing() []int32 {
	observers := c.separate(c.quorum.Observers)
	for id, of := range c.defaults {
		if strings.Contains(of[roles], "controller") && !slices.Contains(c.quorum.Voters, id) {
			observers = append(observers, id)
		}
	}
	return sorted(observers)
}
