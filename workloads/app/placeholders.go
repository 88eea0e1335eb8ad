package app

import (
	"net"
	"regexp"
	"strconv"
	"strings"
)

const (
	portPlaceholder     = "{port}"
	instancePlaceholder = "{instance}"
)

// reservedNames are those of Soak's own placeholders.
var reservedNames = []string{"bootstrap", "port", "instance", "token", "uuid", "number", "key"}

// setting is what a user's command is told. No value needs quotes.
type setting struct {
	brokers        string
	servers        []server
	port, instance int  // 0: it is not about one instance
	several        bool // the user has asked for instances
}

// setting is for --read, --write and --kill, which reach the dependencies directly. b may be nil.
func (r *trial) setting(b *boot) setting {
	s := setting{brokers: strings.Join(r.env.Brokers, ","), servers: r.servers, several: r.c.Instances > 1}
	if b != nil {
		s.port, s.instance = b.port, b.instance
	}
	return s
}

// proxied is the application's setting.
func (r *trial) proxied(b *boot) setting {
	s := r.setting(b)
	s.servers = nil
	for _, l := range r.links {
		s.servers = append(s.servers, server{name: l.Name, addr: l.proxy.Addr()})
	}
	return s
}

// fill replaces the placeholders in a word or a shell command. It leaves a shell's ${port} alone.
func (s setting) fill(text string) string {
	pairs := []string{"{bootstrap}", s.brokers}
	add := func(placeholder, value string) {
		pairs = append(pairs, "$"+placeholder, "$"+placeholder, placeholder, value)
	}
	for _, d := range s.servers {
		host, port, _ := net.SplitHostPort(d.addr) // it has been checked
		add("{"+d.name+"}", d.addr)
		add("{"+d.name+".host}", host)
		add("{"+d.name+".port}", port)
	}
	// Code such as Python's f"{port}" is older than these two placeholders.
	if s.instance != 0 && (s.several || !formatString.MatchString(text)) {
		add(portPlaceholder, strconv.Itoa(s.port))
		add(instancePlaceholder, strconv.Itoa(s.instance))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

var formatString = regexp.MustCompile(`\bf["']|\.format\(`)

func (s setting) environment() []string {
	all := []string{"SOAK_BOOTSTRAP=" + s.brokers}
	for _, d := range s.servers {
		all = append(all, variableOf(d.name)+"="+d.addr)
	}
	if s.instance != 0 {
		all = append(all, "SOAK_PORT="+strconv.Itoa(s.port), "SOAK_INSTANCE="+strconv.Itoa(s.instance))
	}
	return all
}

func variableOf(dependency string) string { return "SOAK_DEPENDENCY_" + strings.ToUpper(dependency) }
