package main

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// talkative is an application that prints its secrets. It copies orders to the file sink, and
// starts again from the beginning after a crash.
func talkative() {
	key := os.Getenv("BILLING_API_KEY")
	fmt.Printf("%q\n", os.Args)
	for _, word := range os.Args { // without their names
		if i := strings.Index(word, "Dummy"); i >= 0 {
			fmt.Println("using", word[i:])
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("SOAK_BOOTSTRAP"), ",")...), kgo.ConsumeTopics("orders"))
	if err != nil {
		panic(err)
	}
	sink, err := os.OpenFile("sink", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		panic(err)
	}
	for {
		client.PollFetches(context.Background()).EachRecord(func(r *kgo.Record) {
			fmt.Fprintf(sink, "%s\n", r.Value)
			fmt.Print("billed ", string(r.Value), " with ", key[:3])
			fmt.Printf("%s %q %s %s", key[3:], key, url.QueryEscape(key), base64.StdEncoding.EncodeToString([]byte("me:"+key)))
			fmt.Println(` {"token":"Dummy-new-1"} Authorization: Basic bWU6RHVtbXktbmV3LTI=`)
		})
	}
}
