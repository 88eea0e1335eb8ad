package configfile

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file describes the images that Soak knows, from their scripts and Dockerfiles. Package
// inspect has Kafka's own defaults.

// KafkaDefault is the origin of a value that nobody has set.
const KafkaDefault = "Kafka's defaults"

// image says how a container makes the settings that Kafka starts with.
type image struct {
	pattern *regexp.Regexp // of its names; nil if it is not known
	prefix  string         // of the variables that become settings; "": the variables show it
	// aliases are further variables that it reads, each with the one that it then overrides.
	aliases  [][2]string
	script   startScript
	files    []imageFile
	defaults map[string]string // unless a variable or a mounted file has them
	bare     map[string]string // if it gets neither a variable nor a file
	bareFile string            // has those; a mount may replace it
	folder   string            // its script's log.dirs; "" for Kafka's default
	cluster  string            // its script's CLUSTER_ID; "" if it has none
	volumes  []string          // of its Dockerfile; each hides what is mounted above it

	name, command string // of one container
	copied        bool   // an init container may write its file of settings
	direct        bool   // the command starts Kafka itself, without the image's script
	noVariables   bool   // so only the variables that the command names become settings
}

// imageFile is a path at which an image looks for settings.
type imageFile struct {
	path string
	wins precedence
}

// precedence says what counts if a container has both a file and variables.
type precedence int

const (
	eitherMayWin precedence = iota
	variablesWin
	onlyFileCounts
)

// sampleSettings are those by which Kafka's sample file is less safe than Kafka's defaults.
var sampleSettings = map[string]string{
	"offsets.topic.replication.factor":         "1",
	"transaction.state.log.replication.factor": "1",
	"transaction.state.log.min.isr":            "1",
}

// singleNode is the cluster that some images start without any settings.
func singleNode() map[string]string {
	all := maps.Clone(sampleSettings)
	all[roles], all["node.id"], all[votersKey] = "broker,controller", "1", "1@localhost:9093"
	all["log.dirs"], all[controllerNamesKey] = "/tmp/kraft-combined-logs", "CONTROLLER"
	return all
}

var (
	bitnami = image{
		pattern: regexp.MustCompile(`bitnami[\w-]*[/-]kafka([:@]|$)`),
		prefix:  bitnamiPrefix,
		aliases: bitnamiAliases(),
		files: []imageFile{
			{"/bitnami/kafka/config/server.properties", onlyFileCounts},
			{"/opt/bitnami/kafka/config/server.properties", eitherMayWin}, // its releases differ
		},
		defaults: sampleSettings,
		folder:   "/bitnami/kafka/data",
	}
	knownImages = []image{
		bitnami,
		{
			pattern:  regexp.MustCompile(`apache/kafka(-native)?([:@]|$)`),
			prefix:   plainPrefix,
			files:    []imageFile{{"/mnt/shared/config/server.properties", variablesWin}},
			script:   apacheScript,
			cluster:  "5L6g3nShT-eMCtK--X86sw",
			bare:     singleNode(),
			bareFile: "/etc/kafka/docker/server.properties",
			volumes:  []string{"/var/lib/kafka/data"},
		},
		{
			pattern: regexp.MustCompile(`(^|/)cp-(kafka|server|enterprise-kafka)([:@]|$)`),
			prefix:  plainPrefix,
			script:  confluentScript,
			folder:  "/var/lib/kafka/data",
			volumes: []string{"/var/lib/kafka/data"},
		},
		{
			pattern:  regexp.MustCompile(`(^|/)confluent-local([:@]|$)`),
			prefix:   plainPrefix,
			defaults: singleNode(),
			cluster:  "4L6g3nShT-eMCtK--X86sw",
			volumes:  []string{"/var/lib/kafka/data"},
		},
	}
	// strimziImage has no script for use outside its operator, so only a command starts Kafka.
	strimziImage = regexp.MustCompile(`strimzi/kafka([:@]|$)`)
	brokerImage  = regexp.MustCompile(`(^|/)(kafka|kafka-native|cp-kafka|cp-server|cp-enterprise-kafka|confluent-local)([:@]|$)`)
)

// bitnamiAliases has neither the minimum ISR nor unclean elections.
func bitnamiAliases() [][2]string {
	all := [][2]string{{"LOGS_DIRS", "LOG_DIRS"}, {"SEGMENT_BYTES", "LOG_SEGMENT_BYTES"}, {"MAX_MESSAGE_BYTES", "MESSAGE_MAX_BYTES"},
		{"ZOOKEEPER_CONNECT_TIMEOUT_MS", "ZOOKEEPER_CONNECTION_TIMEOUT_MS"}}
	for name := range strings.FieldsSeq(`ADVERTISED_LISTENERS AUTO_CREATE_TOPICS_ENABLE BROKER_ID CONTROLLER_QUORUM_VOTERS
		DEFAULT_REPLICATION_FACTOR DELETE_TOPIC_ENABLE INTER_BROKER_LISTENER_NAME LISTENERS LISTENER_SECURITY_PROTOCOL_MAP
		LOG_DIRS LOG_FLUSH_INTERVAL_MESSAGES LOG_FLUSH_INTERVAL_MS LOG_MESSAGE_FORMAT_VERSION LOG_RETENTION_BYTES
		LOG_RETENTION_HOURS LOG_SEGMENT_BYTES MESSAGE_MAX_BYTES NODE_ID NUM_IO_THREADS NUM_NETWORK_THREADS NUM_PARTITIONS
		NUM_RECOVERY_THREADS_PER_DATA_DIR OFFSETS_TOPIC_REPLICATION_FACTOR PROCESS_ROLES SOCKET_RECEIVE_BUFFER_BYTES
		SOCKET_REQUEST_MAX_BYTES SOCKET_SEND_BUFFER_BYTES SSL_ENDPOINT_IDENTIFICATION_ALGORITHM TRANSACTION_STATE_LOG_MIN_ISR
		TRANSACTION_STATE_LOG_REPLICATION_FACTOR ZOOKEEPER_CONNECT ZOOKEEPER_CONNECTION_TIMEOUT_MS`) {
		all = append(all, [2]string{name, name})
	}
	return all
}

var (
	startsWith     = regexp.MustCompile(`kafka-server-start(?:\.sh)?["']?[\s\\]+(?:-daemon\s+)?["']?([^\s"';]+)`)
	runsScript     = regexp.MustCompile(`/etc/(confluent|kafka)/docker/(run|configure|launch)\b|/opt/bitnami/scripts/kafka/(run|setup)\.sh|/entrypoint\.sh /run\.sh`)
	kafkaImage     = regexp.MustCompile(`kafka([:@]|$)`)
	namesListeners = regexp.MustCompile(`(?i)advertised|listeners`)
	readsVariables = regexp.MustCompile(`\b(printenv|compgen|envsubst)\b|\benv\s*[|)]|\$\{!`)
	sourceCommand  = regexp.MustCompile(`(?m)(?:^|[;&|]|-\w*c|then|do)[\s"']*(?:source|\.)[ \t]+["']?([\w/.${}-]+)`)
	replacesScript = regexp.MustCompile(`^/etc/confluent/docker(/?$|/(run|configure|ensure|launch|kafka\.properties))|^/etc/kafka/docker/(run|configure|launch)`)
	imageScript    = regexp.MustCompile(`^/(etc/(confluent|kafka)/docker|opt/bitnami/scripts)/`)
)

// imageOf describes a container with this image and command.
func imageOf(name, command string) (img image) {
	if i := slices.IndexFunc(knownImages, func(known image) bool { return known.pattern.MatchString(name) }); i >= 0 {
		img = knownImages[i]
	}
	img.name, img.command = name, command
	if !strings.Contains(command, "kafka-server-start") || runsScript.MatchString(command) {
		return img
	}
	img.direct, img.files = true, nil
	img.noVariables = (img.pattern != nil || strimziImage.MatchString(name)) && !readsVariables.MatchString(command)
	if m := startsWith.FindStringSubmatch(command); m != nil && path.IsAbs(m[1]) && !isReference(m[1]) {
		img.files = []imageFile{{path: path.Clean(m[1])}}
	}
	return img
}

// withBareFile adds the file that the image reads if it gets no other settings.
func (img image) withBareFile(vars variables, mounts []mount) image {
	if img.bareFile == "" || img.direct || len(vars.node("", img).Settings) > 0 {
		return img
	}
	if _, hasOwn := mountOver(img.files[0].path, mounts); !hasOwn {
		img.files = []imageFile{{img.bareFile, onlyFileCounts}}
	}
	return img
}

// placesIn are the image's files of settings that lie in one of a container's mounts.
func (img image) placesIn(m mount, all []mount) (places []string) {
	for _, f := range img.files {
		if over, is := mountOver(f.path, all); is && over == m {
			places = append(places, f.path)
		}
	}
	return places
}

// mayRead reports whether a path that is not among the image's files may still reach Kafka: nothing
// says which file Kafka gets, or the command names the path.
func (img image) mayRead(target string) bool {
	if m := startsWith.FindStringSubmatch(img.command); img.direct && img.files == nil && m != nil && !isReference(m[1]) {
		started := "/" + path.Clean(m[1]) // from a working folder that is not known
		if strings.HasSuffix(target, started) || strings.HasSuffix(path.Clean(target), path.Dir(started)) {
			return true
		}
	} else if img.files == nil && (img.direct || img.pattern == nil) {
		return true
	}
	return strings.Contains(img.command, target)
}

func (img image) ignores(what string) string {
	if img.direct {
		return fmt.Sprintf("%s is ignored, as the command starts Kafka without it", what)
	}
	return fmt.Sprintf("%s is ignored, as the image %s does not read it", what, img.name)
}

// containerFile is a file of settings in a container.
type containerFile struct {
	name, origin string // its path there, and the user's file that has it
	raw          []byte
}

// node combines a container's variables with its file of settings, which may be nil.
func (img image) node(name string, vars variables, file *containerFile) (Node, error) {
	if file == nil {
		return vars.node(name, img), nil
	}
	wins := eitherMayWin
	if i := slices.IndexFunc(img.files, func(f imageFile) bool { return f.path == file.name }); i >= 0 {
		wins = img.files[i].wins
	}
	img.noVariables = img.noVariables || wins == onlyFileCounts
	return vars.node(name, img).overFile(*file, wins == variablesWin)
}

// useImage adds the defaults and the volumes of a node's image, and notes what the image ignores.
func (n *Node) useImage(img image, hasFile bool, vars variables, mounts []mount) {
	startsAsUsual := img.command == "" || runsScript.MatchString(img.command)
	isOfKafka := img.pattern != nil || kafkaImage.MatchString(img.name)
	n.program, n.runsKafka = img.name+" "+img.command, img.direct || hasFile || (isOfKafka && startsAsUsual)
	n.readdressed = namesListeners.MatchString(override.ReplaceAllString(img.command, "")) || !(startsAsUsual || img.direct)
	n.mounts, n.Release = withImageVolumes(mounts, img.volumes), img.release()
	for _, m := range mounts {
		if img.pattern != nil && replacesScript.MatchString(m.target) {
			n.sourced = "the mount at " + m.target
		}
	}
	n.clusterID = img.clusterID(*n, vars)
	var ignored []string
	for _, s := range n.Strays {
		if IsSetting(s.Key) && !n.MixedPrefixes {
			ignored = append(ignored, s.Variable)
		}
	}
	if ignored != nil {
		n.assume("the container ignores %s", strings.Join(ignored, ", "))
	}
	if n.HiddenSource() != "" { // it may override any default
		return
	}
	origin := "the image " + cmp.Or(img.name, "of "+n.Name)
	switch {
	case img.direct && !hasFile:
		n.Unseen = "the file that Kafka starts with in " + origin
	case img.direct:
		n.useKafkaDefaults()
	case img.pattern == nil:
		n.Unseen = origin
		n.assume("%s passes on the settings that it is given", origin)
	case !startsAsUsual:
		n.Unseen = "the command of " + n.Name
	case hasFile:
		n.useKafkaDefaults()
	default:
		n.useScriptDefaults(img, origin)
	}
	n.Complete = n.Unseen == ""
	n.Verbatim = img.script != otherScript && img.command == "" && !n.Scripted
}

func (n *Node) useScriptDefaults(img image, origin string) {
	n.useKafkaDefaults()
	if img.folder != "" {
		n.defaultFolder = value{text: img.folder, file: origin}
	}
	defaults := img.defaults
	if len(n.Settings)+len(n.Strays) == 0 && img.bare != nil {
		defaults = img.bare
	}
	for key, text := range defaults {
		if !n.has(key) {
			n.set(key, value{text: text, file: origin})
		}
	}
}

// useKafkaDefaults is for a node to whose settings no image adds.
func (n *Node) useKafkaDefaults() {
	n.defaultFolder = value{text: "/tmp/kafka-logs", file: KafkaDefault}
}

// sourcedFile names a file that a command reads variables from; "" if it is the image's own, or
// among those that are shown.
func sourcedFile(command string, shown map[string]mountedFile) string {
	for _, m := range sourceCommand.FindAllStringSubmatch(command, -1) {
		if _, is := shown[path.Base(m[1])]; !is && !imageScript.MatchString(m[1]) {
			return "the file " + m[1]
		}
	}
	return ""
}

// HiddenSource names something that may override the node's defaults, and that the files do not
// show; "" if there is none.
func (n Node) HiddenSource() string {
	switch {
	case len(n.Secrets) > 0:
		return "the Secret " + n.Secrets[0]
	case n.DynamicOnly:
		return "the broker's own file"
	}
	return n.sourced
}
