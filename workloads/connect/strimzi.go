package connect

import (
	"maps"
	"os"
	"strings"
)

const strimziHandler = "JaasClientOauthLoginCallbackHandler"

// otherGrants are the options that Strimzi's library prefers to a client's secret.
var otherGrants = []string{"oauth.refresh.token", "oauth.refresh.token.location", "oauth.password.grant.username"}

// ofStrimzi reports whether the settings are written for Strimzi's library.
func (o oauthSettings) ofStrimzi() bool {
	for option := range o.jaas {
		if strings.HasPrefix(option, "oauth.") {
			return true
		}
	}
	return strings.HasSuffix(o.p["sasl.login.callback.handler.class"], strimziHandler)
}

// withStrimziVariables lays the environment over the options, as that library does:
// OAUTH_CLIENT_SECRET is oauth.client.secret. The name of an extension would lose its case.
func withStrimziVariables(options map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, options)
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if strings.HasPrefix(name, "OAUTH_") && !strings.HasPrefix(name, "OAUTH_SASL_EXTENSION_") {
			all[strings.ReplaceAll(strings.ToLower(name), "_", ".")] = value
		}
	}
	return all
}
