package keyed

import (
	"testing"

	"soak/checkers/internal/judgetest"
)

func TestMain(m *testing.M) { judgetest.Main(m) }
