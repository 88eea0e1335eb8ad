package configfile

import (
	"regexp"
	"slices"
	"strings"
)

// This file finds the reasons for which the start script of an image exits. Apache's script is a
// copy of Confluent's, so they share most checks. The sources are the files configure, ensure and
// launch of confluentinc/kafka-images, of the folder docker of apache/kafka, and libkafka.sh of
// bitnami/containers.

// startScript says whose script starts an image.
type startScript int

const (
	otherScript startScript = iota
	apacheScript
	confluentScript
)

// Refusal is a reason for which a node's image does not start Kafka.
type Refusal struct {
	Cause string // as "a missing CLUSTER_ID"
	Fix   string
}

// changesScript finds the commands that may edit an image's script, or change any variable.
var changesScript = regexp.MustCompile(`\b(sed|eval|xargs|cp|mv)\b|docker/(configure|ensure|launch)|\.sh["']?\s*(&&|;)`)

// runsOwnScript reports whether the container runs the unchanged script of a known image.
func (img image) runsOwnScript() bool {
	changes := changesScript.MatchString(img.command) || readsVariables.MatchString(img.command)
	return img.pattern != nil && (img.command == "" || (runsScript.MatchString(img.command) && !changes))
}

// keeps reports whether the image's script gets a variable as the files have it.
func (img image) keeps(variable string) bool {
	return img.runsOwnScript() && !strings.Contains(img.command, variable)
}

// startCheck collects the refusals of one container.
type startCheck struct {
	node     Node
	img      image
	vars     variables
	refusals []Refusal
}

// refusalsOf lists why an image does not start a node. The node has its settings and its release.
func (img image) refusalsOf(n Node, vars variables) []Refusal {
	if !img.runsOwnScript() || n.sourced != "" {
		return nil
	}
	c := startCheck{node: n, img: img, vars: vars}
	if n.needsZooKeeper() && isLatest(img.name) {
		c.add("ZooKeeper mode with the tag latest, which is Kafka 4,", "name a tag of Kafka 3.9 (Confluent's 7.9), or migrate to KRaft")
	}
	if img.script != otherScript {
		c.checkMode()
		c.checkAddresses()
		c.checkSecurity()
	} else if img.prefix == bitnamiPrefix {
		c.checkBitnami()
	}
	return c.refusals
}

func (c *startCheck) add(cause, fix string) {
	c.refusals = append(c.refusals, Refusal{Cause: cause, Fix: fix})
}

// lacks reports whether nothing gives the container a variable. A Secret may hold any.
func (c *startCheck) lacks(variable string) bool {
	v := c.vars[variable]
	return v.text == "" && v.err == nil && c.img.keeps(variable) && c.node.Secrets == nil
}

// lacksSetting also accepts a mounted file instead of the variable.
func (c *startCheck) lacksSetting(key string) bool {
	fileMayChange := c.img.copied || strings.Contains(c.img.command, ".properties")
	anyPrefix := strings.TrimPrefix(variableFor(key), plainPrefix)
	return !c.node.has(key) && c.lacks(anyPrefix) && !fileMayChange
}

func variableFor(key string) string {
	return plainPrefix + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
}

// value is what the script sees of a variable; "" if that may be nothing.
func (c *startCheck) value(variable string) string {
	v := c.vars[variable]
	if !c.img.keeps(variable) || v.outline == unknownPart {
		return ""
	}
	return v.text + v.outline
}

func (c *startCheck) require(fix string, names ...string) {
	for _, name := range names {
		if c.lacks(name) {
			c.add("a missing "+name, fix)
		}
	}
}

// checkMode checks what KRaft or ZooKeeper mode needs.
func (c *startCheck) checkMode() {
	n, isConfluent := c.node, c.img.script == confluentScript
	if c.lacksSetting(roles) {
		if !isConfluent || c.lacksSetting(zooKeeperKey) {
			c.add("a missing "+variableFor(roles), "set it, with the other settings of KRaft")
		}
		return
	}
	if !n.has(roles) { // the command may set them
		return
	}
	if isConfluent && n.releaseBefore(3, 4) {
		c.add("KRaft before Confluent's 7.4", "name a newer tag")
	}
	if isConfluent {
		c.require("give all nodes the same, from kafka-storage random-uuid", "CLUSTER_ID")
	}
	if c.lacksSetting("node.id") && c.lacksSetting("broker.id") {
		c.add("a missing KAFKA_NODE_ID", "give each node a number of its own")
	}
	if c.lacksSetting(controllerNamesKey) {
		c.add("a missing "+variableFor(controllerNamesKey), "name the listener of the controllers")
	}
	// The script formats the disk without --initial-controllers, which a dynamic quorum needs.
	if c.lacksSetting(votersKey) && (n.Controller() || c.lacksSetting(bootstrapKey)) {
		c.add("a missing "+variableFor(votersKey), "set it; for a dynamic quorum, format the disk and start Kafka with your own command")
	}
}

// checkBitnami is for the releases from 3.6 on. The older images had defaults for these settings.
func (c *startCheck) checkBitnami() {
	n := c.node
	if !isLatest(c.img.name) && (n.Release == "" || n.releaseBefore(3, 6)) {
		return
	}
	if c.lacksSetting(roles) && c.lacksSetting(zooKeeperKey) {
		c.add("a missing KAFKA_CFG_PROCESS_ROLES", "set it, with the other settings of KRaft")
	}
	if n.has(roles) && c.lacksSetting("node.id") && c.lacksSetting("broker.id") && !c.vars.computeID() {
		c.add("a missing KAFKA_CFG_NODE_ID", "give each node a number of its own")
	}
	if strings.Contains(n.Settings[roles], "controller") && c.lacksSetting(controllerNamesKey) {
		c.add("a missing KAFKA_CFG_CONTROLLER_LISTENER_NAMES", "name the listener of the controllers")
	}
}

func (c *startCheck) checkAddresses() {
	const advertised = "KAFKA_ADVERTISED_LISTENERS"
	isConfluent := c.img.script == confluentScript
	if c.value(variableFor(roles)) == "controller" && c.value(advertised) != "" {
		c.add(advertised+" on a dedicated controller", "remove it there")
	}
	if isConfluent && c.node.Broker() && !c.mayBeController() {
		c.require("set it to the broker's addresses", advertised)
	}
	deprecated := []string{"KAFKA_PORT", "KAFKA_HOST", "KAFKA_ADVERTISED_PORT", "KAFKA_ADVERTISED_HOST"}
	for _, name := range append(deprecated, "KAFKA_JMX_PORT", "JMX_PORT") {
		service := c.vars[name].service
		isRefused := isConfluent && slices.Contains(deprecated, name)
		switch {
		case c.value(name) == "":
		case service != "" && (isRefused || strings.Contains(name, "JMX")): // Java needs a number there
			c.add("the Service "+service+", for which Kubernetes sets "+name+"=tcp://...,", "give the Service another name, or the pods enableServiceLinks: false")
		case isRefused:
			c.add("the variable "+name, "remove it, and use "+advertised)
		}
	}
}

// mayBeController reports whether the files leave open that the node is a dedicated controller.
func (c *startCheck) mayBeController() bool {
	return c.node.Unresolved[roles] != nil || !c.img.keeps(variableFor(roles))
}

var saslListener = regexp.MustCompile(`SASL_.*://`)

// checkSecurity follows the script, which goes by the names of listeners and not their protocols.
func (c *startCheck) checkSecurity() {
	advertised, clientAuth := c.value("KAFKA_ADVERTISED_LISTENERS"), c.value("KAFKA_SSL_CLIENT_AUTH")
	if strings.Contains(advertised, "SSL://") {
		const fix = "set it, or give the listener a name that does not end with SSL"
		c.require(fix, "KAFKA_SSL_KEYSTORE_FILENAME", "KAFKA_SSL_KEY_CREDENTIALS", "KAFKA_SSL_KEYSTORE_CREDENTIALS")
		if clientAuth == "required" || clientAuth == "requested" {
			c.require(fix, "KAFKA_SSL_TRUSTSTORE_FILENAME", "KAFKA_SSL_TRUSTSTORE_CREDENTIALS")
		}
	}
	if saslListener.MatchString(advertised) {
		c.require("set it, or give the listener a name without SASL_", "KAFKA_OPTS")
	}
}
