package main

import (
	"flag"
	"fmt"
	"strconv"
	"strings"

	"soakkafka/cluster"
)

func parse(args []string) (cluster.Options, error) {
	o := cluster.Options{Logf: logf, Config: map[string]string{}, NodeConfig: map[int]map[string]string{},
		Security: cluster.Security{Users: map[string]string{}}}
	f := flag.NewFlagSet("run", flag.ExitOnError)
	f.StringVar(&o.Version, "version", cluster.DefaultVersion, "`version` of Apache Kafka")
	f.IntVar(&o.Brokers, "brokers", 3, "`number` of brokers")
	f.IntVar(&o.Controllers, "controllers", 0, "`number` of controllers of their own; 0: the brokers are controllers too")
	f.Func("set", "a broker setting, `key=value`, or ID:key=value for one node; may be repeated", func(s string) error {
		return set(&o, s)
	})
	f.Func("feature", "a level to format with, for example `transaction.version=0`; may be repeated", func(s string) error {
		o.Features = append(o.Features, s)
		return nil
	})
	f.BoolVar(&o.Security.TLS, "tls", false, "clients use TLS")
	f.BoolVar(&o.Security.ClientCertificates, "client-certificates", false, "TLS, and clients must show a certificate")
	f.BoolVar(&o.Security.SASL, "sasl", false, "clients log in with "+strings.Join(cluster.Mechanisms, ", "))
	f.Func("user", "a user besides admin, `name:password`; may be repeated", func(s string) error {
		name, password, ok := strings.Cut(s, ":")
		if !ok {
			return fmt.Errorf("no colon in %q", s)
		}
		o.Security.Users[name] = password
		return nil
	})
	f.Func("acl", "what a user may do, for example `'alice read topic orders'`; may be repeated", func(s string) error {
		words := strings.Fields(s)
		if len(words) != 4 {
			return fmt.Errorf("want four words: user, operation, resource and its name")
		}
		o.Security.ACLs = append(o.Security.ACLs, cluster.ACL{User: words[0], Operation: words[1], Resource: words[2], Name: words[3]})
		return nil
	})
	f.Func("topic", "a topic to make, `name:partitions`; may be repeated", func(s string) error {
		name, partitions, _ := strings.Cut(s, ":")
		n, err := strconv.Atoi(partitions)
		o.Topics = append(o.Topics, cluster.Topic{Name: name, Partitions: n})
		return err
	})
	_ = f.Parse(args) // exits on errors
	if f.NArg() > 0 {
		return o, fmt.Errorf("unknown argument %q; see -help", f.Arg(0))
	}
	return o, nil
}

func set(o *cluster.Options, s string) error {
	key, value, ok := strings.Cut(s, "=")
	if !ok {
		return fmt.Errorf("no = in %q", s)
	}
	id, rest, one := strings.Cut(key, ":")
	if !one {
		o.Config[key] = value
		return nil
	}
	n, err := strconv.Atoi(id)
	if err != nil {
		return fmt.Errorf("no node id before the colon in %q", s)
	}
	if o.NodeConfig[n] == nil {
		o.NodeConfig[n] = map[string]string{}
	}
	o.NodeConfig[n][rest] = value
	return nil
}
