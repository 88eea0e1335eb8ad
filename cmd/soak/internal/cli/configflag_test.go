package cli

import "testing"

func TestARepeatedConfigLosesNoFile(t *testing.T) {
	checked := 0
	for _, c := range (&env{}).commands().Commands() {
		for _, c := range append(c.Commands(), c) {
			flag := c.Flags().Lookup("config")
			if flag == nil {
				continue
			}
			checked++
			if err := c.Flags().Parse([]string{"--config", "broker", "--config", "controller"}); err != nil || flag.Value.String() != "broker,controller" {
				t.Errorf("%s has --config %s: %v", c.CommandPath(), flag.Value, err)
			}
		}
	}
	if checked < 8 {
		t.Errorf("only %d commands take --config", checked)
	}
}
