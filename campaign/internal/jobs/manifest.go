package jobs

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"time"
)

// Labels and annotations of a Job.
const (
	workLabel         = "soak/work"
	unitsAnnotation   = "soak/units" // the unit of each index
	startedAnnotation = "soak/started"
	saltAnnotation    = "soak/salt"
	aboutAnnotation   = "kubernetes.io/description"
)

// Labels that Kubernetes gives the pods of an Indexed Job.
const (
	jobLabel   = "batch.kubernetes.io/controller-uid"
	indexLabel = "batch.kubernetes.io/job-completion-index"
)

// Variables of a pod.
const (
	orderVariable  = "SOAK_WORK"
	memoryVariable = "SOAK_POD_MEMORY"
	indexVariable  = "JOB_COMPLETION_INDEX"
)

const (
	containerName = "soak"
	scratch       = "/tmp"
	// retries is how often Kubernetes starts another pod for an index whose pod crashed.
	retries = 2
	// keptFor is how long a finished Job waits for a command that was killed: a weekend.
	keptFor = 72 * time.Hour
	// mostOrder stays below Linux's limit for one variable, 128 KiB.
	mostOrder = 120 << 10
)

// order is what all pods of a Job are given. It is packed into base64, in which Kubernetes finds no
// $(NAME) to expand.
type order struct {
	Build   Build           `json:"build"`
	Kind    string          `json:"kind"`
	Spec    json.RawMessage `json:"spec"`
	Given   json.RawMessage `json:"given,omitempty"`
	Units   string          `json:"units"`
	Workers int             `json:"workers"`
	Origin
}

type manifest struct {
	APIVersion string   `json:"apiVersion"`
	Kind       string   `json:"kind"`
	Metadata   metadata `json:"metadata"`
	Spec       jobSpec  `json:"spec"`
}

type metadata struct {
	Name        string            `json:"name,omitempty"`
	Namespace   string            `json:"namespace,omitempty"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

type jobSpec struct {
	CompletionMode       string `json:"completionMode"`
	Completions          int    `json:"completions"`
	Parallelism          int    `json:"parallelism"`
	BackoffLimitPerIndex int    `json:"backoffLimitPerIndex"`
	TTL                  int    `json:"ttlSecondsAfterFinished"`
	PodFailurePolicy     struct {
		Rules []failureRule `json:"rules"`
	} `json:"podFailurePolicy"`
	Template struct {
		Metadata metadata `json:"metadata"`
		Spec     podSpec  `json:"spec"`
	} `json:"template"`
}

type failureRule struct {
	Action       string      `json:"action"`
	OnExitCodes  *exitCodes  `json:"onExitCodes,omitempty"`
	OnConditions []condition `json:"onPodConditions,omitempty"`
}

type exitCodes struct {
	Operator string `json:"operator"`
	Values   []int  `json:"values"`
}

type podSpec struct {
	RestartPolicy string            `json:"restartPolicy"`
	Token         bool              `json:"automountServiceAccountToken"`
	ServiceLinks  bool              `json:"enableServiceLinks"` // a Service could set SOAK_BROKER_PORT
	NodeSelector  map[string]string `json:"nodeSelector"`
	Containers    []container       `json:"containers"`
	Volumes       []volume          `json:"volumes"`

	InitContainers  []container `json:"initContainers,omitempty"`
	PullSecrets     []reference `json:"imagePullSecrets,omitempty"`
	Grace           int         `json:"terminationGracePeriodSeconds,omitempty"`
	SharedProcesses bool        `json:"shareProcessNamespace,omitempty"`
}

type reference struct {
	Name string `json:"name"`
}

type secretSource struct {
	Prefix string    `json:"prefix"`
	Secret reference `json:"secretRef"`
}

type container struct {
	Name       string         `json:"name"`
	Image      string         `json:"image"`
	Command    []string       `json:"command"`
	WorkingDir string         `json:"workingDir"`
	Env        []variable     `json:"env,omitempty"`
	EnvFrom    []secretSource `json:"envFrom,omitempty"`
	Message    string         `json:"terminationMessagePolicy,omitempty"`
	Resources  struct {
		Requests resources `json:"requests"`
		Limits   resources `json:"limits"`
	} `json:"resources"`
	Security security `json:"securityContext"`
	Mounts   []mount  `json:"volumeMounts"`
}

type resources struct {
	CPU    string `json:"cpu,omitempty"`
	Memory string `json:"memory"`
	Disk   string `json:"ephemeral-storage,omitempty"`
}

type security struct {
	NonRoot      bool  `json:"runAsNonRoot"`
	User         int64 `json:"runAsUser,omitempty"`
	Escalation   bool  `json:"allowPrivilegeEscalation"`
	ReadOnlyRoot bool  `json:"readOnlyRootFilesystem"`
	Capabilities struct {
		Drop []string `json:"drop"`
	} `json:"capabilities"`
	Seccomp struct {
		Type string `json:"type"`
	} `json:"seccompProfile"`
}

type variable struct {
	Name  string       `json:"name"`
	Value string       `json:"value,omitempty"`
	From  *valueSource `json:"valueFrom,omitempty"`
}

type valueSource struct {
	Field struct {
		Resource string `json:"resource"`
	} `json:"resourceFieldRef"`
}

type volume struct {
	Name     string   `json:"name"`
	EmptyDir struct{} `json:"emptyDir"`
}

type mount struct {
	Name string `json:"name"`
	Path string `json:"mountPath"`
}

// failureRules are tried in order. A finding comes first: it stands even if its pod is evicted.
func failureRules() []failureRule {
	on := func(code int) *exitCodes { return &exitCodes{"In", []int{code}} }
	return []failureRule{
		{Action: "FailIndex", OnExitCodes: on(exitFound)},
		{Action: "FailJob", OnExitCodes: on(exitRefused)},
		{Action: "Ignore", OnExitCodes: on(exitStopped)},
		{Action: "Ignore", OnConditions: []condition{{Type: disrupted, Status: "True"}}},
	}
}

// manifest is the JSON of a Job for these units, which ascend and have one host.
func (s *Session) manifest(name string, units []int) ([]byte, error) {
	if len(units) > MostUnits {
		return nil, Refuse(fmt.Sprintf("the work needs %d pods, and a Job has %d at most", len(units), MostUnits), "ask for less at a time")
	}
	host, sized := s.work.host(units[0]), s.options
	if host.Image != "" {
		sized.CPU = host.size(s.options).CPU
	}
	text, err := json.Marshal(order{s.work.Build, s.work.Kind, s.work.Spec, s.Given, formatNumbers(units), sized.workers(), s.Origin})
	if err != nil {
		return nil, err
	}
	packed := base64.StdEncoding.EncodeToString(pack(text))
	if len(packed) > mostOrder || len(text) > mostMessage {
		return nil, Refuse(fmt.Sprintf("the %s takes %d KiB to describe, and a pod can be given %d KiB", s.work.Kind, len(packed)>>10, mostOrder>>10), "use fewer or shorter scenarios")
	}
	labels := map[string]string{"app.kubernetes.io/name": "soak", workLabel: s.id}
	m := manifest{APIVersion: "batch/v1", Kind: "Job", Metadata: metadata{Name: name, Namespace: s.namespace, Labels: labels, Annotations: map[string]string{
		aboutAnnotation: s.work.About, unitsAnnotation: formatNumbers(units),
		startedAnnotation: s.Started.Format(time.RFC3339Nano), saltAnnotation: strconv.FormatUint(s.Salt, 10),
	}}}
	m.Spec = jobSpec{CompletionMode: "Indexed", Completions: len(units), Parallelism: min(s.options.Parallelism, len(units)), BackoffLimitPerIndex: retries, TTL: int(keptFor.Seconds())}
	m.Spec.PodFailurePolicy.Rules = failureRules()
	m.Spec.Template.Metadata = withoutMesh(labels)
	m.Spec.Template.Spec = podSpec{
		RestartPolicy: "Never", NodeSelector: map[string]string{"kubernetes.io/os": "linux"},
		Containers: []container{s.options.container(packed)}, Volumes: []volume{{Name: "scratch"}},
	}
	pod := &m.Spec.Template.Spec
	for _, name := range s.options.PullSecrets {
		pod.PullSecrets = append(pod.PullSecrets, reference{name})
	}
	if host.Image != "" {
		host.move(pod, s.options)
	}
	return json.Marshal(m)
}

// withoutMesh keeps service meshes from adding a proxy, with which a pod may never complete. The
// pods need no network.
func withoutMesh(labels map[string]string) metadata {
	const istio = "sidecar.istio.io/inject" // older releases read it as an annotation
	m := metadata{Labels: map[string]string{istio: "false", "kuma.io/sidecar-injection": "disabled"}, Annotations: map[string]string{
		istio: "false", "linkerd.io/inject": "disabled", "consul.hashicorp.com/connect-inject": "false",
		"appmesh.k8s.aws/sidecarInjectorWebhook": "disabled", "openservicemesh.io/sidecar-injection": "disabled",
	}}
	maps.Copy(m.Labels, labels)
	return m
}

// container has no limit of CPU: throttling would disturb the timing of real brokers.
func (o Options) container(order string) container {
	var limit valueSource // it stays right if somebody edits the manifest
	limit.Field.Resource = "limits.memory"
	c := container{
		Name: containerName, Image: o.Image, Command: []string{"soak", Command}, WorkingDir: scratch,
		Env:      []variable{{"HOME", scratch, nil}, {"TMPDIR", scratch, nil}, {memoryVariable, "", &limit}, {orderVariable, order, nil}},
		Security: security{NonRoot: true, ReadOnlyRoot: true}, Mounts: []mount{{"scratch", scratch}},
	}
	c.Resources.Requests, c.Resources.Limits = resources{CPU: o.CPU, Memory: o.Memory}, resources{Memory: o.Memory}
	c.Security.Capabilities.Drop, c.Security.Seccomp.Type = []string{"ALL"}, "RuntimeDefault"
	return c
}
