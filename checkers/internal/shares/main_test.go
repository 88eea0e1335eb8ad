package shares

import (
	"testing"

	"soak/checkers/internal/judgetest"
)

func TestMain(m *testing.M) { judgetest.Main(m) }
