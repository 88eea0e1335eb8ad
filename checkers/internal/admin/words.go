package admin

import (
	"strings"

	"soak/history"
)

// factWords is a fact as it follows "shows": "that it exists", "no members", "state = Stable".
func factWords(f history.AdminFact) string {
	absent := f.Value == ""
	isSetting := strings.Contains(f.Property, ".")
	switch {
	case f.Property == "exists" && absent == f.Not:
		return "that it exists"
	case f.Property == "exists":
		return "that it does not exist"
	case f.Not && absent, !f.Not && f.Value == history.AdminAny:
		return "a value for " + f.Property
	case f.Not:
		return f.Property + " other than " + f.Value
	case isSetting && absent:
		return "the default of " + f.Property
	case isSetting && f.Value == "missing":
		return "no entry for " + f.Property
	case absent:
		return "no " + f.Property
	}
	return f.String()
}

// fieldOf names a property as the field of a response: "leader epoch of partition 1" is
// LeaderEpoch.
func fieldOf(property string) (field string) {
	if strings.Contains(property, ".") {
		return "Configs"
	}
	name, _, _ := strings.Cut(property, " of ")
	for word := range strings.FieldsSeq(name) {
		field += strings.ToUpper(word[:1]) + word[1:]
	}
	return field
}
