package families

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/internal/show"
	"soak/protocol/search"
)

func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func wantBreach(t *testing.T, s *Session, rule Rule, words string) {
	t.Helper()
	fits := func(b Breach) bool { return b.Rule == rule && strings.Contains(b.Sentence, words) }
	if !slices.ContainsFunc(s.Breaches(), fits) {
		t.Errorf("no breach of rule %d with %q: %+v", rule, words, s.Breaches())
	}
}

// readOnly are the families without a fact that could be forgotten.
var readOnly = []string{"descriptions", "features", "share-fetches"}

func TestEachFamilyFindsAForgottenChange(t *testing.T) {
	for _, name := range Names() {
		inBubble(t, name, func(t *testing.T) {
			s := open(t, name, &forgetful{}, 1)
			s.Explore(t.Context(), time.Hour)
			if !slices.Contains(readOnly, name) {
				wantBreach(t, s, Undescribed, "by its responses")
			} else if len(s.Breaches()) > 0 {
				t.Errorf("%+v", s.Breaches())
			}
		})
	}
}

func TestOneBrokerThatChangesWithoutARequestIsFound(t *testing.T) {
	for _, name := range readOnly {
		inBubble(t, name, func(t *testing.T) {
			server := &forgetful{}
			s := open(t, name, server, 1)
			server.change = func(broker int32, _ kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
				if versions, is := resp.(*kmsg.ApiVersionsResponse); is && broker == 3 {
					versions.FinalizedFeatures[0].MaxVersionLevel--
				}
				if page, is := resp.(*kmsg.DescribeTopicPartitionsResponse); is && broker == 3 {
					page.Topics = slices.Repeat(page.Topics, 2)
				}
				if metadata, is := resp.(*kmsg.MetadataResponse); is && broker == 3 {
					metadata.Topics[0].Partitions = slices.Repeat(metadata.Topics[0].Partitions, 2)
				}
				return resp, nil
			}
			s.Check(t.Context(), patience)
			wantBreach(t, s, Undescribed, "broker 3 describes")
		})
	}
}

func TestABrokerMayLagOnlyForThePatience(t *testing.T) {
	for lag, want := range map[time.Duration]int{patience / 2: 0, 2 * patience: 1} {
		inBubble(t, lag.String(), func(t *testing.T) {
			server := &forgetful{}
			s := open(t, "features", server, 1)
			began := time.Now()
			server.change = changing(func(r *kmsg.ApiVersionsResponse) {
				if time.Since(began) < lag {
					r.FinalizedFeatures = nil
				}
			}).change
			s.Check(t.Context(), patience)
			if len(s.Breaches()) != want {
				t.Errorf("%+v", s.Breaches())
			}
		})
	}
}

func refuseQuotas(r *kmsg.AlterClientQuotasResponse, code int16) {
	r.Entries = []kmsg.AlterClientQuotasResponseEntry{{ErrorCode: code}}
}

func TestAServerMayRefuseEverythingAndThatIsSaid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, "quotas", refusing(kerr.ClusterAuthorizationFailed, refuseQuotas), 1)
		s.Explore(t.Context(), time.Hour)
		if len(s.Breaches()) > 0 || s.Refusal() == nil {
			t.Errorf("refusal %v; %+v", s.Refusal(), s.Breaches())
		}
	})
}

func TestAFamilyThatCannotBeDescribedIsNotOffered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := refusing(kerr.SecurityDisabled, func(r *kmsg.DescribeACLsResponse, code int16) { r.ErrorCode = code })
		_, err := Open(t.Context(), Options{Client: server, Name: "acls", Topic: topic, Patience: patience})
		if !errors.Is(err, ErrNotOffered) {
			t.Error(err)
		}
	})
}

func TestARefusalThatTakesEffectIsFoundUnlessAnElectionExplainsIt(t *testing.T) {
	for _, isDisturbed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var removed []int32
			server := &forgetful{change: func(_ int32, req kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
				switch r := resp.(type) {
				case *kmsg.AddRaftVoterResponse:
					r.ErrorCode = kerr.DuplicateVoter.Code
				case *kmsg.RemoveRaftVoterResponse:
					r.ErrorCode = kerr.VoterNotFound.Code
					removed = append(removed, req.(*kmsg.RemoveRaftVoterRequest).VoterID)
				case *kmsg.DescribeQuorumResponse:
					voters := &r.Topics[0].Partitions[0].CurrentVoters
					*voters = slices.DeleteFunc(*voters, func(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
						return slices.Contains(removed, v.ReplicaID)
					})
				}
				return resp, nil
			}}
			s := open(t, "voters", server, 1)
			if !isDisturbed {
				s.Explore(t.Context(), time.Hour)
				wantBreach(t, s, ChangedByRefusal, "which was refused")
				return
			}
			stop := make(chan struct{})
			time.AfterFunc(10*time.Second, func() { close(stop) })
			s.Disturb(t.Context(), 1, stop)
			s.Check(t.Context(), patience)
			if len(s.Breaches()) > 0 || len(removed) == 0 {
				t.Errorf("after %d removals: %+v", len(removed), s.Breaches())
			}
		})
	}
}

func TestAMoveThatNeverEndsIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &forgetful{}
		s := open(t, "log-dirs", server, 1)
		server.change = changing(func(r *kmsg.DescribeLogDirsResponse) { r.Dirs[0].Topics[0].Partitions[0].IsFuture = true }).change
		s.Explore(t.Context(), time.Hour)
		wantBreach(t, s, Unfinished, "does not end")
	})
}

func TestAnUnknownErrorEndsNoSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, "quotas", refusing(kerr.UnknownServerError, refuseQuotas), 1)
		s.Explore(t.Context(), time.Hour)
		wantBreach(t, s, UnknownError, "AlterClientQuotas gets")
		wantBreach(t, s, UnknownError, "AlterClientQuotas with odd")
	})
}

func TestOnlyAnOddRequestMayCostItsConnection(t *testing.T) {
	for lost, oddOnes := range map[error]bool{search.ErrClosed: false, search.ErrWaiting: true} {
		inBubble(t, lost.Error(), func(t *testing.T) {
			s := open(t, "quotas", &forgetful{change: func(_ int32, req kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
				if kmsg.Key(req.Key()) == kmsg.AlterClientQuotas {
					return nil, lost
				}
				return resp, nil
			}}, 1)
			s.Explore(t.Context(), time.Hour)
			wantBreach(t, s, Unanswered, "AlterClientQuotas is not answered")
			if slices.ContainsFunc(s.Breaches(), func(b Breach) bool { return strings.HasPrefix(b.Subject, "odd") }) != oddOnes {
				t.Errorf("%+v", s.Breaches())
			}
		})
	}
}

// streamsServer has two members, and gives each of them these partitions of the first subtopology.
func streamsServer(partitions map[string][]int32) *forgetful {
	tasksOf := func(member string) []kmsg.TaskIDs {
		return []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: partitions[member]}}
	}
	return &forgetful{change: func(_ int32, req kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
		switch r := resp.(type) {
		case *kmsg.StreamsGroupHeartbeatResponse:
			r.MemberEpoch = 1
			if heartbeat := req.(*kmsg.StreamsGroupHeartbeatRequest); heartbeat.MemberEpoch == 0 {
				r.ActiveTasks = tasksOf(heartbeat.MemberID)
			}
		case *kmsg.StreamsGroupDescribeResponse:
			r.Groups = []kmsg.StreamsGroupDescribeResponseGroup{{State: "Stable"}}
			for _, id := range []string{"m1", "m2"} {
				member := kmsg.StreamsGroupDescribeResponseGroupMember{MemberID: id}
				member.Assignment.ActiveTasks = tasksOf(id)
				r.Groups[0].Members = append(r.Groups[0].Members, member)
			}
		}
		return resp, nil
	}}
}

func TestEachTaskOfAStreamsGroupNeedsOneOwner(t *testing.T) {
	for rule, partitions := range map[Rule]map[string][]int32{
		Impossible: {"m1": {0, 1}, "m2": {1, 2}},
		Unfinished: {"m1": {0}, "m2": {1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := &forgetful{}
			s := open(t, "streams-groups", server, 1)
			server.change = streamsServer(partitions).change
			s.Check(t.Context(), patience)
			wantBreach(t, s, rule, "task")
		})
	}
}

func TestASilentMemberOfAStreamsGroupMayStayOrGo(t *testing.T) {
	for _, stays := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			server := &forgetful{}
			s := open(t, "streams-groups", server, 1) // this seed has one subtopology
			server.change = streamsServer(map[string][]int32{"m1": {0, 1}, "m2": {2}}).change
			s.ledger = ledgerOf(facts{memberKey("m1"): "present", memberKey("m2"): "present"})
			s.Check(t.Context(), patience)
			time.Sleep(time.Minute)
			if !stays {
				server.change = nil
			}
			s.Check(t.Context(), patience)
			if len(s.Breaches()) > 0 {
				t.Errorf("%+v", s.Breaches())
			}
		})
	}
}

// drawMany returns what a family sends without any check.
func drawMany(t *testing.T, name string, seed uint64) []kmsg.Request {
	server := &forgetful{}
	s := open(t, name, server, seed)
	for range 1000 {
		s.step(t.Context(), s.Brokers(), false)
	}
	return server.drawn
}

func TestEachRowDrawsRequestsThatCanBeRead(t *testing.T) {
	for _, name := range Names() {
		inBubble(t, name, func(t *testing.T) {
			sent := map[kmsg.Key]bool{}
			for _, req := range drawMany(t, name, 2) {
				sent[kmsg.Key(req.Key())] = true
				read := kmsg.RequestForKey(req.Key())
				read.SetVersion(req.GetVersion())
				if err := read.ReadFrom(req.AppendTo(nil)); err != nil {
					t.Fatalf("%s: %v", show.Request(req), err)
				}
			}
			for _, r := range open(t, name, &forgetful{}, 2).family.rows {
				if !sent[r.key] {
					t.Errorf("%s is never sent", r.key.Name())
				}
			}
		})
	}
}

func TestNoDrawMakesTheServerReachAnotherHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, req := range slices.Concat(drawMany(t, "voters", 3), drawMany(t, "quotas", 3)) {
			var hosts []string
			switch r := req.(type) {
			case *kmsg.AddRaftVoterRequest:
				for _, l := range r.Listeners {
					hosts = append(hosts, l.Host)
				}
			case *kmsg.AlterClientQuotasRequest:
				for _, entry := range r.Entries {
					if e := entry.Entity[0]; e.Type == "ip" && e.Name != nil {
						hosts = append(hosts, *e.Name)
					}
				}
			}
			if slices.ContainsFunc(hosts, func(host string) bool { return host != "localhost" && host != "192.0.2.1" }) {
				t.Fatal(show.Request(req))
			}
		}
	})
}

func TestASeedDrawsTheSameRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		same := func(a, b kmsg.Request) bool { return show.Request(a) == show.Request(b) }
		first := drawMany(t, "quotas", 4)
		if !slices.EqualFunc(first, drawMany(t, "quotas", 4), same) || slices.EqualFunc(first, drawMany(t, "quotas", 5), same) {
			t.Error("the requests do not follow from the seed")
		}
	})
}

func TestAFamilyThatGetsNoRequestThroughSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := refusing(kerr.InvalidTxnState, func(r *kmsg.AddPartitionsToTxnResponse, code int16) { r.ErrorCode = code })
		s := open(t, "hanging-transactions", server, 1)
		s.Explore(t.Context(), time.Hour)
		if !errors.Is(s.Refusal(), kerr.InvalidTxnState) {
			t.Error(s.Refusal())
		}
	})
}

func TestAnOffsetThatIsGivenTwiceIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, "follower-reads", changing(func(r *kmsg.ProduceResponse) { r.Topics[0].Partitions[0].BaseOffset = 5 }), 1)
		for range 2 {
			s.step(t.Context(), s.Brokers(), true)
		}
		wantBreach(t, s, Impossible, "offset 5")
	})
}

func TestBrokersMustAgreeOnAChangeThatIsOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &forgetful{}
		s := open(t, "features", server, 1)
		s.ledger.record([]effect{{"the level of share.version", anyValue}}, accepted, nil)
		server.change = func(broker int32, _ kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
			resp.(*kmsg.ApiVersionsResponse).FinalizedFeatures[0].MaxVersionLevel = int16(broker)
			return resp, nil
		}
		s.Check(t.Context(), patience)
		wantBreach(t, s, Undescribed, "and broker 2 as")
	})
}

func TestOneStaleLookAfterErrorsIsNoWrongDescription(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &forgetful{}
		s := open(t, "features", server, 1)
		began := time.Now()
		server.change = changing(func(r *kmsg.ApiVersionsResponse) {
			if time.Since(began) < patience*3/4 {
				r.ErrorCode = kerr.RequestTimedOut.Code
			} else if time.Since(began) < patience*3/2 {
				r.FinalizedFeatures = nil
			}
		}).change
		s.Check(t.Context(), patience)
		if len(s.Breaches()) > 0 {
			t.Errorf("%+v", s.Breaches())
		}
	})
}

func TestPagesThatLeaveAPartitionOutAreFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &forgetful{}
		s := open(t, "descriptions", server, 1)
		server.change = changing(func(r *kmsg.DescribeTopicPartitionsResponse) {
			r.Topics[0].Partitions = r.Topics[0].Partitions[1:]
		}).change
		s.Check(t.Context(), patience)
		wantBreach(t, s, Unfinished, "have 2 of 3 partitions")
	})
}

func TestOnlyARecordThatHasNotEndedMayBeAcquiredAgain(t *testing.T) {
	for refusal, breaches := range map[int16]int{0: 1, kerr.InvalidRecordState.Code: 0} {
		synctest.Test(t, func(t *testing.T) {
			s := open(t, "share-fetches", &forgetful{change: func(_ int32, _ kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
				switch r := resp.(type) {
				case *kmsg.ShareFetchResponse:
					r.Topics[0].Partitions[0].AcquiredRecords[0].FirstOffset = 0
				case *kmsg.ShareAcknowledgeResponse:
					r.ErrorCode = refusal
				}
				return resp, nil
			}}, 1)
			s.Explore(t.Context(), time.Hour)
			if len(s.Breaches()) != breaches {
				t.Errorf("with error code %d: %+v", refusal, s.Breaches())
			}
		})
	}
}
