package operror

import (
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

const (
	// streakPause is above the longest backoff of a client, so a longer pause ends a streak.
	streakPause = 10 * time.Second
	// finalAfter lets a server that has just started correct an error that clients do not retry.
	finalAfter = 2 * time.Second
	// retriableAfter is above the time that a cold coordinator needs to load its state.
	retriableAfter = 30 * time.Second
)

// Code returns Kafka's error code in a text such as "NOT_ENOUGH_REPLICAS (19)", or 0.
func Code(text string) int16 {
	_, rest, _ := strings.Cut(text, " (")
	digits, _, _ := strings.Cut(rest, ")")
	code, err := strconv.ParseInt(digits, 10, 16)
	if err != nil {
		return 0
	}
	return int16(code)
}

// Streak is a time in which one error code kept coming. The code 0 stands for all failures without
// a response. Times are Unix ns.
type Streak struct {
	Code     int16
	From, To int64
}

// IsConstant reports whether the error has lasted so long that more retries are pointless.
func (s Streak) IsConstant() bool {
	err := kerr.ErrorForCode(s.Code)
	mayPass := err == nil || s.Code == kerr.UnknownServerError.Code || kerr.IsRetriable(err)
	if mayPass {
		return s.To-s.From >= int64(retriableAfter)
	}
	return s.To-s.From >= int64(finalAfter)
}

// Predates reports whether the error was common well before an instant. If work still succeeded at
// that instant, the error is not what stopped it.
func (s Streak) Predates(at int64) bool { return s.From < at-int64(streakPause) }

// Streaks follows the errors of one kind of work. The zero value has seen none.
type Streaks struct{ latest map[int16]Streak }

// Add takes a request that was under way for a time and failed. It returns the streak of its code.
func (s *Streaks) Add(code int16, from, to int64) Streak {
	if s.latest == nil {
		s.latest = map[int16]Streak{}
	}
	streak, known := s.latest[code]
	if !known || from > streak.To+int64(streakPause) {
		streak = Streak{Code: code, From: from}
	}
	streak.To = max(streak.To, to)
	s.latest[code] = streak
	return streak
}
