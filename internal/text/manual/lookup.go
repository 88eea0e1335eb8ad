package manual

import (
	"embed"
	"encoding/json"
	"fmt"
	"slices"
)

// generated has the tables that `soak checkers` prints and no page shows. `make docs` writes them
// from tables and comments under checkers/internal, which the command line cannot import.
//
//go:embed generated/*.json
var generated embed.FS

// Excuse describes a reason for which an anomaly may be no violation.
type Excuse struct {
	ID          string `json:"id"`
	Evidence    string `json:"evidence"`
	Place       string `json:"place"`
	Until       string `json:"until"`
	ViolationIf string `json:"violation_if,omitempty"`
	Causes      string `json:"causes,omitempty"`
	Forever     string `json:"forever,omitempty"` // why a correct server may show it for ever
	// The kinds of anomaly that it covers, by its effect on them:
	Tolerated    []string `json:"tolerated,omitempty"`
	Inconclusive []string `json:"inconclusive,omitempty"`
}

// ErrorCode says when the checker responses accepts one of Kafka's error codes.
type ErrorCode struct {
	ID       string     `json:"id"`
	Reasons  []Reason   `json:"reasons"`
	Settings []Settings `json:"settings,omitempty"`
}

// Reason is what must be true if one of some requests gets an error code.
type Reason struct {
	Requests    []string `json:"requests"`
	FromVersion int16    `json:"from_version"`
	What        string   `json:"what"`
}

// Settings are broker settings that can cause an error code.
type Settings struct {
	Names    []string `json:"names"`    // with * for any text
	Presumed string   `json:"presumed"` // when Soak assumes that one is set
}

// Kind is a kind of violation that checkers.md leaves out.
type Kind struct {
	Checker string `json:"checker"`
	ID      string `json:"id"`
	What    string `json:"what"`
}

// Excuses lists all excuses, with related ones together.
func Excuses() []Excuse { return load[Excuse]("excuses") }

// ErrorCodes lists the codes that some request may get, by name.
func ErrorCodes() []ErrorCode { return load[ErrorCode]("errors") }

// Reference is a checker's section of checkers.md, with all its kinds of violation.
func Reference(checker string) []Block {
	blocks := Section(Checkers, checker)
	rows := [][]string{{"kind", "what happened"}}
	for _, k := range load[Kind]("kinds") {
		if k.Checker == checker {
			rows = append(rows, []string{k.ID, k.What})
		}
	}
	if len(blocks) == 0 || len(rows) == 1 {
		return blocks
	}
	return slices.Insert(blocks, 1, Block{Rows: rows}) // after the guarantee
}

func load[Row any](table string) (rows []Row) {
	text, err := generated.ReadFile("generated/" + table + ".json")
	if err == nil {
		err = json.Unmarshal(text, &rows)
	}
	if err != nil {
		panic(fmt.Sprintf("the embedded table of %s is broken: %v", table, err))
	}
	return rows
}
